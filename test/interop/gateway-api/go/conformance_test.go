// Runs Gateway API's conformance suite. The suite's own flags choose the GatewayClass, the profiles and the tests.
package main

import (
	"testing"

	"sigs.k8s.io/gateway-api/conformance"
)

func TestConformance(t *testing.T) {
	conformance.RunConformance(t)
}
