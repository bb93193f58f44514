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

var forwardsSeries = regexp.MustCompile(`(?m)^cairn_forwards_total\S* (\d+)$`)

// forwards returns how many requests the nodes have passed to another node.
func (p *steeredPhone) forwards() (sum int) {
	for i := range p.specs {
		req, _ := http.NewRequest("GET", "http://"+p.addr(i, "8081")+"/metrics", nil)
		req.Header.Set("Authorization", "Bearer "+deployToken)
		resp, err := p.http.Do(req)
		failOn(p.t, err)
		text, err := io.ReadAll(resp.Body)
		resp.Body.Close()
		failOn(p.t, err)

		for _, series := range forwardsSeries.FindAllSubmatch(text, -1) {
			n, _ := strconv.Atoi(string(series[1]))
			sum += n
		}
	}
	return sum
}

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
