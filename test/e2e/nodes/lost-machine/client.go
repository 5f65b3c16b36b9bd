// `client ORIGIN sending|waiting` calls the server with default settings, until an error or another answer.
package main

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"time"
)

func main() {
	answer := call("")
	fmt.Println(answer)
	for ; answer == "victim"; time.Sleep(200 * time.Millisecond) {
		answer = call(os.Args[2])
	}
	fmt.Println(answer)
}

func call(path string) string {
	response, err := http.Get(os.Args[1] + "/" + path)
	if err != nil {
		log.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		log.Fatal(err)
	}
	return string(body)
}
