// Checks an API server with client-go, which here sends and accepts protobuf only. The argument is a JSON file that
// describes the server; main.ts writes it.
package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

type setup struct {
	Kubeconfig string
	// The URL of the store's JSON gateway.
	Store string
	// The audit log, which has the body of every create as the server decoded it.
	AuditLog string
	Kinds    []kind
	// Fields behind disabled feature gates, as Type.jsonName.
	Gated []string
}

type kind struct {
	Group, Version, Kind, Resource string
	Namespaced, Creatable          bool
	// Where the store keeps the test's object; empty if the kind is not stored.
	Key string
}

var passed, failed int

func main() {
	text, err := os.ReadFile(os.Args[1])
	check(err)
	var given setup
	check(json.Unmarshal(text, &given))
	config, err := clientcmd.BuildConfigFromFlags("", given.Kubeconfig)
	check(err)
	config.ContentType, config.AcceptContentTypes = runtime.ContentTypeProtobuf, runtime.ContentTypeProtobuf
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return protobufOnly{next} })
	checkClientsets(config)
	checkKinds(config, given)
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	if failed > 0 {
		os.Exit(1)
	}
}

// protobufOnly fails on a response in another encoding, which client-go would decode without complaint.
type protobufOnly struct{ next http.RoundTripper }

func (p protobufOnly) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := p.next.RoundTrip(request)
	if err == nil && !strings.HasPrefix(response.Header.Get("Content-Type"), runtime.ContentTypeProtobuf) {
		return nil, fmt.Errorf("the response is %s %s", response.Status, response.Header.Get("Content-Type"))
	}
	return response, err
}

// step runs one check, which fails by calling check or expect.
func step(name string, run func()) {
	defer func() {
		if problem := recover(); problem != nil {
			failed++
			fmt.Printf("FAILED %s: %v\n", name, problem)
		} else {
			passed++
		}
	}()
	run()
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// expect compares two values by their JSON, and shows the first difference.
func expect(got, want any) {
	a, b := string(must(json.Marshal(got))), string(must(json.Marshal(want)))
	if a == b {
		return
	}
	at := 0
	for at < len(a) && at < len(b) && a[at] == b[at] {
		at++
	}
	around := func(text string) string { return text[max(0, at-100):min(len(text), at+100)] }
	panic(fmt.Sprintf("\n   got %s\n  want %s", around(a), around(b)))
}
