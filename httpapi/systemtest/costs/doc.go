// Package costs tests that no request holds more of a node's memory than it has reserved. It has a process of its
// own, because it measures the whole heap.
//
// TestCosts takes its cases from the table of endpoints. It calls each as every role, on hunts that are as expensive
// as the limits allow, and measures the heap that stays in use while the client does not read. The leases of the
// node's pools must cover it.
//
// The measurement depends on no clock. The test finds a new endpoint by itself. If the endpoint needs a body or a
// parameter that the test does not know, or if no call succeeds, the test fails and says what to add.
package costs
