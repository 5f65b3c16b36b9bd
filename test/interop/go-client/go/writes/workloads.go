// Writes whose number of effects can be read from the objects afterwards. A write that failed may have had one effect or
// none, and counts as neither lost nor doubled for that.
package main

import (
	"fmt"
	"strconv"
	"sync"

	"k8s.io/apimachinery/pkg/api/errors"
)

type configMap struct {
	Metadata struct{ Name, ResourceVersion string }
	Data     map[string]string
}

// counter increments one ConfigMap by GET and PUT, so competing writers send equal bytes.
type counter struct {
	api   *client
	mutex sync.Mutex
	// results has the result of each PUT, by the value that it read.
	results map[int][]error
}

func newCounter(api *client) *counter {
	check(api.call("POST", "configmaps", `{"metadata":{"name":"counter"},"data":{"count":"0"}}`, nil))
	return &counter{api: api, results: map[int][]error{}}
}

func (c *counter) read() (count int, version string, err error) {
	var stored configMap
	if err = c.api.call("GET", "configmaps/counter", "", &stored); err == nil {
		count, err = strconv.Atoi(stored.Data["count"])
	}
	return count, stored.Metadata.ResourceVersion, err
}

func (c *counter) step(int64) bool {
	count, version, err := c.read()
	if err != nil {
		return false
	}
	body := fmt.Sprintf(`{"metadata":{"name":"counter","resourceVersion":%q},"data":{"count":"%d"}}`, version, count+1)
	err = c.api.call("PUT", "configmaps/counter", body, nil)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.results[count] = append(c.results[count], err)
	return err == nil || errors.IsConflict(err)
}

// An increment that was stored although all its senders got a conflict counts as doubled, because they make it again.
func (c *counter) audit() (lost, doubled int) {
	final, _, err := c.read()
	check(err)
	for from, results := range c.results {
		stored, winners, conflicts := 0, 0, 0
		if from < final {
			stored = 1
		}
		for _, err := range results {
			if err == nil {
				winners++
			} else if errors.IsConflict(err) {
				conflicts++
			}
		}
		lost += max(0, winners-stored)
		if conflicts == len(results) {
			doubled += stored
		}
	}
	return lost, doubled
}

// The writers share one list for some steps and then move to the next, which keeps the objects small.
const lists, stepsPerList = 100, 50

// appends adds the number of each step to the arguments in a PodTemplate, with a JSON patch.
type appends struct {
	api      *client
	mutex    sync.Mutex
	accepted []string
}

func newAppends(api *client) *appends {
	const template = `{"metadata":{"name":"list-%d"},"template":{"spec":{"containers":[{"name":"c","image":"none","args":["start"]}]}}}`
	for i := range lists {
		check(api.call("POST", "podtemplates", fmt.Sprintf(template, i), nil))
	}
	return &appends{api: api}
}

func (a *appends) step(number int64) bool {
	patch := fmt.Sprintf(`[{"op":"add","path":"/template/spec/containers/0/args/-","value":"%d"}]`, number)
	if a.api.call("PATCH", fmt.Sprintf("podtemplates/list-%d", number/stepsPerList%lists), patch, nil) != nil {
		return false
	}
	a.mutex.Lock()
	defer a.mutex.Unlock()
	a.accepted = append(a.accepted, fmt.Sprint(number))
	return true
}

func (a *appends) audit() (lost, doubled int) {
	type podSpec struct{ Containers []struct{ Args []string } }
	var stored struct {
		Items []struct{ Template struct{ Spec podSpec } }
	}
	check(a.api.call("GET", "podtemplates", "", &stored))
	found := map[string]bool{}
	for _, item := range stored.Items {
		for _, number := range item.Template.Spec.Containers[0].Args[1:] {
			if found[number] {
				doubled++
			}
			found[number] = true
		}
	}
	for _, number := range a.accepted {
		if !found[number] {
			lost++
		}
	}
	return lost, doubled
}

// creates makes a ConfigMap with generateName, and deletes it by the name in the response.
type creates struct {
	api   *client
	mutex sync.Mutex
	// names has the name that each step was given, and deletions the result of the DELETE of each name.
	names     map[string]string
	deletions map[string]error
}

func newCreates(api *client) *creates {
	return &creates{api: api, names: map[string]string{}, deletions: map[string]error{}}
}

func (c *creates) step(number int64) bool {
	var created configMap
	body := fmt.Sprintf(`{"metadata":{"generateName":"step-%d-"},"data":{"step":"%d"}}`, number, number)
	if c.api.call("POST", "configmaps", body, &created) != nil {
		return false
	}
	err := c.api.call("DELETE", "configmaps/"+created.Metadata.Name, "", nil)
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.names[fmt.Sprint(number)] = created.Metadata.Name
	c.deletions[created.Metadata.Name] = err
	return err == nil
}

func (c *creates) audit() (lost, doubled int) {
	for _, err := range c.deletions {
		if errors.IsNotFound(err) {
			lost++
		}
	}
	var left struct{ Items []configMap }
	check(c.api.call("GET", "configmaps", "", &left))
	for _, item := range left.Items {
		step, ours := item.Data["step"]
		name, named := c.names[step]
		switch {
		case !ours:
		case !named: // The create failed, and this is the one effect that it may have.
			c.names[step] = item.Metadata.Name
		case name != item.Metadata.Name:
			doubled++
		case c.deletions[name] == nil:
			lost++
		}
	}
	return lost, doubled
}
