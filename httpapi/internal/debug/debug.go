// Package debug serves a node's loopback debug port: profiles, logs and metrics.
package debug

import (
	"net"
	"net/http"
	"net/http/pprof"

	"cairn/httpapi/rest"
)

// Handler serves pprof at /debug/pprof/, the log at /debug/log and metrics at /metrics. It must be
// bound to a loopback address. It rejects other Host headers with 403, because otherwise a web
// page in the operator's browser could read the responses through DNS rebinding.
func Handler(log *Log, metrics http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /debug/pprof/", pprof.Index)
	mux.Handle("GET /debug/pprof/cmdline", http.NotFoundHandler()) // a flag may hold a token
	mux.HandleFunc("GET /debug/pprof/profile", pprof.Profile)
	mux.HandleFunc("GET /debug/pprof/symbol", pprof.Symbol)
	mux.HandleFunc("GET /debug/pprof/trace", pprof.Trace)
	mux.Handle("GET /debug/log", log)
	mux.Handle("GET "+rest.GetMetrics.Path, metrics)

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !Loopback(r.Host) {
			http.Error(w, "The debug port is available only to localhost.", http.StatusForbidden)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// Loopback reports whether addr, HOST or HOST:PORT, is a loopback address.
func Loopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		host = addr
	}
	ip := net.ParseIP(host)
	isLoopbackIP := ip != nil && ip.IsLoopback()
	return host == "localhost" || isLoopbackIP
}
