package server

import (
	"context"
	"strings"
	"sync"

	"github.com/coreos/go-systemd/v22/daemon"

	"cairn/httpapi"
	"cairn/httpapi/internal/pipeline"
)

// process is the state that outlives a restart of the node.
type process struct {
	observer Observer
	stores   externalStores
	log      *logger

	mu     sync.Mutex
	limits pipeline.Limits
	api    *httpapi.Handler // nil until the node first serves
}

// notify sends states to the service manager, if there is one (sd_notify(3)).
func (p *process) notify(states ...string) {
	if _, err := daemon.SdNotify(false, strings.Join(states, "\n")); err != nil {
		p.log.Warn("cannot notify the service manager", "err", err)
	}
}

// newAPI returns the API's handler, with the current rate limits.
func (p *process) newAPI(conf httpapi.Config) *httpapi.Handler {
	p.mu.Lock()
	defer p.mu.Unlock()
	conf.Limits = p.limits
	p.api = httpapi.New(conf)
	return p.api
}

// applyReloads applies the configurations from Config.Reload until ctx ends.
func (p *process) applyReloads(ctx context.Context, reloads <-chan Config) {
	for {
		select {
		case conf := <-reloads:
			p.reload(conf)
		case <-ctx.Done():
			return
		}
	}
}

func (p *process) reload(conf Config) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.limits = conf.limits()
	if p.api != nil { // before that, READY would end the service's start too early
		p.notify(daemon.SdNotifyReloading, daemon.SdNotifyMonotonicUsec())
		defer p.notify(daemon.SdNotifyReady)
		p.api.SetLimits(p.limits)
	}
	p.log.level.Set(conf.LogLevel)
	p.log.Info("reloaded the settings", "log_level", conf.LogLevel)
}

func (c Config) limits() pipeline.Limits {
	return pipeline.Limits{
		Team:     c.TeamRate,
		Staff:    c.StaffRate,
		Address:  c.AddressRate,
		Register: c.RegisterRate,
		Join:     c.JoinRate,
		Proxies:  c.Proxies,
	}
}
