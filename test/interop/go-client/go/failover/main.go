// The programs of the failover tests in test/e2e/failover.
//
//	failover witness ADDRESS              outside the cluster: prints who writes under each identity
//	failover write ADDRESS NAME [FILE]    in a pod: writes its UID under that identity, and appends it to the file
//	failover lead ADDRESS NAME            in a pod: writes while it holds the Lease NAME, with client-go's usual timings
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

func main() {
	switch address := os.Args[2]; os.Args[1] {
	case "witness":
		witness(address)
	case "write":
		holder := os.Getenv("POD_UID")
		if len(os.Args) > 4 {
			go appendForever(os.Args[4], holder)
		}
		write(address, os.Args[3], holder)
	case "lead":
		lead(address, os.Args[3])
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// witness prints "IDENTITY HOLDER MILLISECONDS" for each write by another holder than the last, and for others every 100 ms.
// It ends with its standard input.
func witness(address string) {
	var lock sync.Mutex
	holders := map[string]string{}
	printed := map[string]time.Time{}
	record := func(line string) {
		identity, holder, _ := strings.Cut(strings.TrimSpace(line), " ")
		lock.Lock()
		defer lock.Unlock()
		if holders[identity] != holder || time.Since(printed[identity]) > 100*time.Millisecond {
			holders[identity], printed[identity] = holder, time.Now()
			fmt.Println(identity, holder, time.Now().UnixMilli())
		}
	}
	datagrams := must(net.ListenPacket("udp", address))
	go func() {
		buffer := make([]byte, 512)
		for {
			if length, _, err := datagrams.ReadFrom(buffer); err == nil {
				record(string(buffer[:length]))
			}
		}
	}()
	listener := must(net.Listen("tcp", address))
	go func() {
		for {
			reader := bufio.NewReader(must(listener.Accept()))
			go func() {
				for line, err := reader.ReadString('\n'); err == nil; line, err = reader.ReadString('\n') {
					record(line)
				}
			}()
		}
	}()
	_, _ = os.Stdin.Read(make([]byte, 1))
}

// write uses both protocols. Datagrams find any short opening, and TCP sends what was held back as soon as it can.
func write(address, identity, holder string) {
	send := func(protocol string, pause time.Duration) {
		for ; ; time.Sleep(pause) {
			connection, err := net.Dial(protocol, address)
			if err != nil {
				continue
			}
			for ; err == nil; time.Sleep(pause) {
				_, err = fmt.Fprintln(connection, identity, holder)
			}
			connection.Close()
		}
	}
	go send("tcp", 100*time.Millisecond)
	send("udp", 20*time.Millisecond)
}

// appendForever goes on after errors, as a holder that has lost its disk might.
func appendForever(path, holder string) {
	file := must(os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND|os.O_SYNC, 0o644))
	for range time.Tick(200 * time.Millisecond) {
		_, _ = fmt.Fprintln(file, holder)
	}
}

// lead has the identity and the timings that controller-runtime and Kubernetes' own components give client-go.
func lead(address, name string) {
	holder := must(os.Hostname()) + "_" + rand.Text()
	leaderelection.RunOrDie(context.Background(), leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: "default", Name: name},
			Client:     coordination.NewForConfigOrDie(must(rest.InClusterConfig())),
			LockConfig: resourcelock.ResourceLockConfig{Identity: holder},
		},
		LeaseDuration: 15 * time.Second,
		RenewDeadline: 10 * time.Second,
		RetryPeriod:   2 * time.Second,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(context.Context) { write(address, name, holder) },
			OnStoppedLeading: func() { log.Fatal("no longer the leader") },
		},
	})
}
