//go:build full

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strconv"

	"cairn/httpapi/client"
	"cairn/httpapi/rest"
)

// steeredGuesses is the number of guesses by which a test sees where they go.
const steeredGuesses = 9

// steeredPhone is a team's client behind a load balancer. It keeps cookies, as a browser does.
type steeredPhone struct {
	*proxy
	team *client.Client
	hunt *url.URL // the scope of the node cookie
}

func (p *proxy) newPhone() *steeredPhone {
	team, err := client.Call(p.t.Context(), p.client(deployToken, 0), rest.CreateTeam, rest.HuntPath{Hunt: "park"},
		rest.NewTeam{ID: "green", Name: "Green"})
	failOn(p.t, err)

	phone := &steeredPhone{proxy: p, team: p.client(team.Token, 0)}
	phone.team.HTTP.Jar, _ = cookiejar.New(nil)
	phone.hunt, err = url.Parse(p.url() + "/v1/hunts/park")
	failOn(p.t, err)
	return phone
}

func (p *steeredPhone) cookie() string {
	for _, cookie := range p.team.HTTP.Jar.Cookies(p.hunt) {
		return cookie.Value
	}
	return ""
}

func (p *steeredPhone) setCookie(value string) {
	p.team.HTTP.Jar.SetCookies(p.hunt, []*http.Cookie{{Name: rest.NodeCookie, Value: value, Path: p.hunt.Path}})
}

// guess fails the test unless the guess is judged.
func (p *steeredPhone) guess() {
	p.t.Helper()
	_, err := client.Call(p.t.Context(), p.team, rest.SubmitGuess, rest.TeamPath{Hunt: "park", Team: "green"},
		rest.NewSubmission{Clue: "gate", Answer: "wood"})
	failOn(p.t, err)
}

// metric returns the sum of a node's series of a metric whose values are whole numbers.
func (d *deployment) metric(node int, name string) (sum int) {
	req, _ := http.NewRequest("GET", "http://"+d.addr(node, "8081")+"/metrics", nil)
	req.Header.Set("Authorization", "Bearer "+deployToken)
	resp, err := d.http.Do(req)
	failOn(d.t, err)
	text, err := io.ReadAll(resp.Body)
	resp.Body.Close()
	failOn(d.t, err)

	for _, series := range regexp.MustCompile(`(?m)^`+name+`(?:\{.*\})? (\d+)$`).FindAllSubmatch(text, -1) {
		n, _ := strconv.Atoi(string(series[1]))
		sum += n
	}
	return sum
}

// total returns the sum of a metric over all nodes.
func (d *deployment) total(name string) (sum int) {
	for i := range d.specs {
		sum += d.metric(i, name)
	}
	return sum
}

// forwards returns how many requests the nodes have passed to another node.
func (d *deployment) forwards() int { return d.total("cairn_forwards_total") }

// awaitNoForwards guesses until the guesses go straight to their leader. A leader may move in the meantime.
func (p *steeredPhone) awaitNoForwards() {
	p.t.Helper()
	eventually(p.t, settleWithin, "no guess is forwarded", func() error {
		before := p.forwards()
		for range steeredGuesses {
			p.guess()
		}
		if n := p.forwards() - before; n > 0 {
			return fmt.Errorf("%d forwards with the cookie %q", n, p.cookie())
		}
		return nil
	})
}

// checkSteering checks that the team's requests go to its leader, also after that has moved, and that every node
// serves them whatever the cookie says.
func (p *steeredPhone) checkSteering() {
	before := p.forwards()
	for range steeredGuesses {
		p.setCookie("127.0.0.1:1") // a stranger's choice must never become an address
		p.guess()
	}
	if n := p.forwards() - before; n < steeredGuesses/3 {
		p.t.Fatalf("only %d guesses were forwarded without the cookie, so this test shows nothing", n)
	}
	p.awaitNoForwards()

	leader := p.cookie()
	admin := &client.Client{Addrs: []string{"http://" + p.admin}, Token: deployToken}
	path := rest.NodePath{Node: leader}
	_, err := client.Call(p.t.Context(), admin, rest.DrainNode, path, nil)
	failOn(p.t, err)
	eventually(p.t, settleWithin, "the cookie names another node", func() error {
		if p.guess(); p.cookie() == leader || p.cookie() == "" {
			return fmt.Errorf("it is %q", p.cookie())
		}
		return nil
	})
	p.awaitNoForwards()

	_, err = client.Call(p.t.Context(), admin, rest.UndrainNode, path, nil)
	failOn(p.t, err)
	p.settle()
}

// checkDeadLeader checks that a cookie which names the node that checkKilledNode has killed is replaced.
func (p *steeredPhone) checkDeadLeader() {
	dead := p.specs[killedNode].hosts[0]
	p.setCookie(dead)
	eventually(p.t, settleWithin, "the cookie names a living node", func() error {
		if p.guess(); p.cookie() == dead || p.cookie() == "" {
			return fmt.Errorf("it is %q", p.cookie())
		}
		return nil
	})
}

// checkReturnedNode starts the killed node again, and checks that it gets its share of new sockets. They all stay open,
// and nginx takes a node that it has skipped back only when a request to that node has ended.
func (p *steeredPhone) checkReturnedNode() {
	const sockets = 9
	name := p.specs[killedNode].hosts[0]
	open := func(cookie string, n int) {
		for range n {
			p.setCookie(cookie)
			socket, err := p.team.OpenSocket(p.t.Context(), rest.StateParams{Hunt: "park", Team: "green"})
			failOn(p.t, err)
			p.t.Cleanup(socket.Close)
		}
	}
	arriving := func(cookie string, n int) int {
		before := p.metric(killedNode, "cairn_event_streams")
		open(cookie, n)
		return p.metric(killedNode, "cairn_event_streams") - before
	}

	// These handshakes show the proxy that the node is dead.
	open(name, sockets)
	open("", sockets)
	p.start(killedNode)
	p.settle()

	// Without the cookie the node is due a third, less one for the position of the round robin.
	for cookie, want := range map[string]int{name: sockets, "": sockets/3 - 1} {
		eventually(p.t, settleWithin, "a socket reaches the node", func() error {
			if arriving(cookie, 1) == 0 {
				return fmt.Errorf("none with the cookie %q has", cookie)
			}
			return nil
		})
		if got := arriving(cookie, sockets); got < want {
			p.t.Errorf("%d of %d sockets with the cookie %q reach the node, want %d", got, sockets, cookie, want)
		}
	}
}
