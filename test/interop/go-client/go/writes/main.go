// Writes to an API server through client-go with its retries off, and then reads back what was stored. It uses only the
// Kubernetes API, so it judges any server alike. test/ledger/client-go.ts runs it and injects the faults.
//
// The argument is a kubeconfig. For each line on its input, the program waits until every writer has completed a further
// step without a failure, and prints its totals as a line of JSON. At the end of its input it prints the final totals.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

const (
	writersPerWorkload = 2
	thinkTime          = 20 * time.Millisecond
	// The run fails if a writer makes no progress for this long.
	recoveryLimit = 2 * time.Minute
)

// A workload's steps run concurrently. audit runs after the last of them.
type workload interface {
	// step reports whether its requests had the expected responses. No two steps have the same number.
	step(number int64) bool
	audit() (lost, doubled int)
}

func main() {
	api := connect(os.Args[1])
	workloads := []workload{newCounter(api), newAppends(api), newCreates(api)}
	var steps atomic.Int64
	var stopped atomic.Bool
	var writers sync.WaitGroup
	lastGoodSteps := make([]atomic.Int64, len(workloads)*writersPerWorkload)
	for i := range lastGoodSteps {
		writers.Go(func() {
			for !stopped.Load() {
				if number := steps.Add(1); workloads[i%len(workloads)].step(number) {
					lastGoodSteps[i].Store(number)
				}
				time.Sleep(thinkTime)
			}
		})
	}

	output := json.NewEncoder(os.Stdout)
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		awaitProgress(lastGoodSteps, steps.Load())
		check(output.Encode(api.report()))
	}
	stopped.Store(true)
	writers.Wait()
	final := api.report()
	for _, one := range workloads {
		lost, doubled := one.audit()
		final.Lost += lost
		final.Doubled += doubled
	}
	check(output.Encode(final))
}

func awaitProgress(lastGoodSteps []atomic.Int64, after int64) {
	deadline := time.Now().Add(recoveryLimit)
	for i := range lastGoodSteps {
		for lastGoodSteps[i].Load() <= after {
			if time.Now().After(deadline) {
				check(fmt.Errorf("writer %d has made no progress for %v", i, recoveryLimit))
			}
			time.Sleep(thinkTime / 4)
		}
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
