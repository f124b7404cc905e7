// Go raises a program's modules to the versions named here, so these are the lowest that work.
module memberlist-cpp/cluster

go 1.24

require (
	github.com/google/btree v1.1.2
	github.com/hashicorp/go-metrics v0.5.4
	github.com/hashicorp/go-msgpack/v2 v2.1.1
	github.com/hashicorp/go-sockaddr v1.0.0
	github.com/hashicorp/memberlist v0.5.3
	github.com/pierrec/lz4/v4 v4.1.22
)

require (
	github.com/armon/go-metrics v0.4.1 // indirect
	github.com/hashicorp/errwrap v1.0.0 // indirect
	github.com/hashicorp/go-immutable-radix v1.0.0 // indirect
	github.com/hashicorp/go-multierror v1.0.0 // indirect
	github.com/hashicorp/golang-lru v0.5.0 // indirect
	github.com/miekg/dns v1.1.26 // indirect
	github.com/sean-/seed v0.0.0-20170313163322-e2103e2c3529 // indirect
	golang.org/x/crypto v0.32.0 // indirect
	golang.org/x/net v0.34.0 // indirect
	golang.org/x/sys v0.29.0 // indirect
)
