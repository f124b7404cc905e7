package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// cppRunner runs plans in the program of tests/interop/twin/runner.cpp, which ends with this one.
func cppRunner(program string) runner {
	command := exec.Command(program)
	command.Stderr = os.Stderr
	input, output := must(command.StdinPipe()), bufio.NewScanner(must(command.StdoutPipe()))
	check(command.Start())
	return func(p plan) (all []observation) {
		text := fmt.Appendln(nil, p.seed, p.timing, p.serf, p.compression, p.isOwnCluster, p.lacksTCPPings,
			p.passesOn, p.queueMultiplier)
		for _, s := range p.steps {
			text = fmt.Appendf(text, "%d %s %s %s %q %d %d %g %d %d %s\n",
				s.at, s.verb, s.node, s.arg, s.payload, s.link.delay, s.link.jitter, s.link.loss,
				s.key, len(s.seeds), strings.Join(s.seeds, " "))
		}
		must(input.Write(text))
		for output.Scan() {
			w := strings.Split(output.Text(), " ")
			if w[0] == "done" {
				return all
			}
			at := time.Duration(must(strconv.ParseInt(w[0], 10, 64)))
			all = append(all, observation{at, w[1], w[2], w[3], w[4]})
		}
		check(fmt.Errorf("%s ended (%v) on this input:\n%s", program, command.Wait(), text))
		return nil
	}
}
