// Package properties checks that the right team wins where features meet. Its tests play hunts from package
// randomhunt through the REST API, and compare two ways of getting to what must be the same result. They use no model
// of the game.
//
// Where a signal or a restore matters, the play goes through the player app's own outbox and offline engine, which run
// under Node.js; see httpapi/web/simulation. That needs "make web". The server runs in a synctest bubble, and the test
// moves both sides forward in turns, so a seed determines all that happens.
//
// Each seed is a subtest. To repeat one, and to see its hunt and its play:
//
//	CAIRN_SEED=17 go test -tags full ./httpapi/systemtest/properties -run TestRejudge
//
// With CAIRN_LONG=1 the tests run twenty times as many seeds.
package properties
