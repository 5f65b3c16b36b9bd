// Makes one call with Go's HTTP client, and prints its verdict. The call is JSON on standard input: see call.ts.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

type call struct {
	URL, CA, Certificate, Key, ServerName, ProxyURL, Method, Body string
	IsUnverified, IsRepeated, AsksForProxy                        bool
}

func main() {
	var c call
	if err := json.NewDecoder(os.Stdin).Decode(&c); err != nil {
		panic(err)
	}
	verdict, err := judge(c)
	if err != nil {
		verdict = "error"
	}
	fmt.Print(verdict)
}

func judge(c call) (string, error) {
	if c.AsksForProxy {
		return proxyOf(c.URL)
	}
	transport, err := transportOf(c)
	if err != nil {
		return "", err
	}
	client := &http.Client{Transport: transport, Timeout: 10 * time.Second}
	if c.IsRepeated {
		if _, err := send(client, c); err != nil {
			return "", err
		}
	}
	return send(client, c)
}

func proxyOf(address string) (string, error) {
	request, err := http.NewRequest("GET", address, nil)
	if err != nil {
		return "", err
	}
	proxy, err := http.ProxyFromEnvironment(request)
	if proxy == nil {
		return "direct", err
	}
	return proxy.Scheme + "://" + proxy.Host, err
}

func transportOf(c call) (*http.Transport, error) {
	config := &tls.Config{ServerName: c.ServerName, InsecureSkipVerify: c.IsUnverified}
	if c.CA != "" {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(c.CA)) {
			return nil, errors.New("no certificate in the bundle")
		}
	}
	if c.Certificate != "" {
		pair, err := tls.X509KeyPair([]byte(c.Certificate), []byte(c.Key))
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	transport := &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true, Proxy: http.ProxyFromEnvironment}
	if c.ProxyURL == "" {
		return transport, nil
	}
	proxy, err := url.Parse(c.ProxyURL)
	transport.Proxy = http.ProxyURL(proxy)
	return transport, err
}

func send(client *http.Client, c call) (string, error) {
	request, err := http.NewRequest(c.Method, c.URL, strings.NewReader(c.Body))
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return strings.TrimSpace(fmt.Sprintf("%d %s", response.StatusCode, body)), err
}
