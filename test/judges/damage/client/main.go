// Reads, writes and watches at every member through etcd's Go client, and compares each answer with a model. The arguments
// are the members' endpoints. It reads one command per line, and answers each with one line of JSON:
//
//	load     fills the store and starts the traffic
//	compact  compacts all but the latest revisions
//	audit    reads all keys, leases and retained history at each member, and writes through each
//	report   does nothing
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	commandTimeout = 60 * time.Second
	auditTimeout   = 20 * time.Second
	callTimeout    = 500 * time.Millisecond
	// The pause between the calls of the writer, and of each member's reader.
	pause = 150 * time.Millisecond
)

type member struct {
	*clientv3.Client
	name string
}

type judge struct {
	members []member
	model   model
	// Held during a write, since the model allows only one at a time. It is a channel so that a wait can time out.
	writing chan struct{}
	// The write whose outcome is not known yet.
	pending *write
	leases  []clientv3.LeaseID
	checked atomic.Int64
	mutex   sync.Mutex
	wrong   string
}

type reply struct {
	// Why the command could not be completed.
	Error string `json:"error,omitempty"`
	// The first wrong answer of any member.
	Wrong string `json:"wrong,omitempty"`
	// How many answers were checked since the last reply.
	Checked int64 `json:"checked"`
}

func main() {
	j := &judge{writing: make(chan struct{}, 1)}
	for i, endpoint := range os.Args[1:] {
		j.members = append(j.members, member{connect(endpoint), fmt.Sprintf("store-%d", i+1)})
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var answer reply
		if err := j.execute(lines.Text()); err != nil {
			answer.Error = err.Error()
		}
		j.mutex.Lock()
		answer.Wrong, answer.Checked = j.wrong, j.checked.Swap(0)
		j.mutex.Unlock()
		if err := json.NewEncoder(os.Stdout).Encode(answer); err != nil {
			log.Fatal(err)
		}
	}
}

func (j *judge) execute(command string) error {
	ctx, cancel := context.WithTimeout(context.Background(), commandTimeout)
	defer cancel()
	switch command {
	case "load":
		return j.load(ctx)
	case "compact":
		return j.compact(ctx)
	case "audit":
		return j.audit(ctx)
	case "report":
		return nil
	}
	return fmt.Errorf("no such command: %s", command)
}

// connect redials quickly, so that a member is asked as soon as it listens again.
func connect(endpoint string) *clientv3.Client {
	redial := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond}
	client, err := clientv3.New(clientv3.Config{
		Endpoints:   []string{endpoint},
		Logger:      zap.NewNop(),
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{Backoff: redial, MinConnectTimeout: time.Second})},
	})
	if err != nil {
		log.Fatal(err)
	}
	return client
}

// verify counts an answer, and records it if `problem` says what is wrong with it.
func (j *judge) verify(m member, call, problem string) {
	j.checked.Add(1)
	j.mutex.Lock()
	defer j.mutex.Unlock()
	if problem != "" && j.wrong == "" {
		j.wrong = fmt.Sprintf("%s at %s: %s", call, m.name, problem)
	}
}
