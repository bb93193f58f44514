// Package costs tests that no request spends more of a node than it pays for. It has a process of its own, because
// it measures the whole heap.
//
// TestCosts takes its cases from the table of endpoints. It calls each as every role, on hunts that are as expensive
// as the limits allow, and compares two measurements with what the node has granted:
//
//   - Work is the bytes that a request allocates, and the steps that it takes in the game's state. It must be in
//     proportion to what the caller's rate limit was charged.
//   - Memory is the heap that stays in use while the client does not read. The leases of the node's pools must
//     cover it.
//
// Neither measurement depends on a clock. The test finds a new endpoint by itself. If the endpoint needs a body or a
// parameter that the test does not know, or if no call succeeds, the test fails and says what to add.
package costs
