// consul-watch is the peer of the task changes in tests/bench/live/lookups.cpp, with Consul's own
// client. It has the arguments, input and output that tests/bench/live/payloads.hpp describes.
package main

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"

	"github.com/hashicorp/consul/api"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if len(os.Args) != 7 {
		log.Fatal("usage: consul-watch TASK ROLE KEY FILE HOST PORT")
	}
	client := must(api.NewClient(&api.Config{Address: string(must(os.ReadFile(os.Args[4])))}))
	options := &api.QueryOptions{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		instances := 0
		for range must(strconv.Atoi(lines.Text())) {
			entries, meta, err := client.Health().Service("db", "", false, options)
			instances += len(must(entries, err))
			options.WaitIndex = meta.LastIndex
		}
		fmt.Println(instances)
	}
}
