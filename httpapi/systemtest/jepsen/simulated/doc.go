// Package simulated runs the Jepsen-style tests in virtual time. The nodes, with their HTTP servers, and the clients
// are goroutines in one synctest bubble; see package cluster/clustertest/simulation. A run of 40 seconds takes a few
// seconds of CPU time, so thousands of schedules of faults can be tried.
//
// TestFaultSeeds injects random faults. The other tests have handwritten schedules, for splits, growth, prizes and
// phones, and use the same workloads and checkers.
//
//	go test                                  one run with a report, as in "make test"
//	go test -tags full -run TestFaultSeeds   four seeds, which together have every kind of fault and every layout
//	make seeds TIME=1h                       consecutive seeds, for an hour
//	NEMESIS=power,partition ...              only these kinds of fault
//	LAYOUT=small ...                         only this layout; see jepsen.Layout
//	REPLICAS=5 ...                           only the seeds with five replicas
//	QUIET=1 ...                              hours of virtual time with few faults
//	CAIRN_SEED=7 ... -v                      one seed, with the nodes' logs
//	CAIRN_FAULTS_DIR=DIR ...                 accumulate the results in DIR
//
// A seed fixes the schedule of faults, but not the interleaving of goroutines. A failure may therefore take several
// runs to reappear.
package simulated
