// The REST client. It sends each request once, and counts failures and latencies.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

const requestTimeout = time.Minute

type totals struct {
	Writes int `json:"writes"`
	// Failed counts the writes that returned an error. The conflict of a PUT is a regular response.
	Failed      int `json:"failed"`
	FailedReads int `json:"failedReads"`
	Lost        int `json:"lost"`
	Doubled     int `json:"doubled"`
	// These two cover the time since the previous report.
	SlowestMs     int64 `json:"slowestMs"`
	SlowestReadMs int64 `json:"slowestReadMs"`
}

type client struct {
	rest   *rest.RESTClient
	mutex  sync.Mutex
	totals totals
}

func connect(kubeconfig string) *client {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	check(err)
	core := schema.GroupVersion{Version: "v1"}
	scheme := runtime.NewScheme()
	metav1.AddToGroupVersion(scheme, core)
	config.APIPath, config.GroupVersion = "/api", &core
	config.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
	config.QPS, config.Timeout = -1, requestTimeout
	restClient, err := rest.RESTClientFor(config)
	check(err)
	return &client{rest: restClient}
}

// call sends one request for a path in the default namespace, and decodes the response unless into is nil.
func (c *client) call(method, path, body string, into any) error {
	request := c.rest.Verb(method).MaxRetries(0).Suffix("namespaces/default", path)
	if body != "" {
		contentType := runtime.ContentTypeJSON
		if method == "PATCH" {
			contentType = string(types.JSONPatchType)
		}
		request.SetHeader("Content-Type", contentType).Body([]byte(body))
	}
	started := time.Now()
	result := request.Do(context.Background())
	err := result.Error()
	c.count(method, time.Since(started), err)
	if err == nil && into != nil {
		response, _ := result.Raw()
		check(json.Unmarshal(response, into))
	}
	return err
}

func (c *client) count(method string, took time.Duration, err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	failures := 0
	if err != nil && !(method == "PUT" && errors.IsConflict(err)) {
		failures = 1
		fmt.Fprintf(os.Stderr, "%s failed after %d ms: %v\n", method, took.Milliseconds(), err)
	}
	if method == "GET" {
		c.totals.FailedReads += failures
		c.totals.SlowestReadMs = max(c.totals.SlowestReadMs, took.Milliseconds())
		return
	}
	c.totals.Writes++
	c.totals.Failed += failures
	c.totals.SlowestMs = max(c.totals.SlowestMs, took.Milliseconds())
}

func (c *client) report() totals {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	report := c.totals
	c.totals.SlowestMs, c.totals.SlowestReadMs = 0, 0
	return report
}
