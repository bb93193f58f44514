//go:build js

// Engine is the WebAssembly module with which the player app applies the rules offline.
package main

func main() {}
