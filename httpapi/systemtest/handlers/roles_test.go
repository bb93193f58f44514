package handlers

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"cairn/httpapi/internal/apitest"
)

// lake is one more public hunt, whose registration is closed.
const lake = `{"id": "lake", "public": true, "clues": [{"id": "one", "points": 1, "answers": ["x"]}]}`

// matrix is who may do what: one column for each kind of caller, one row for
// each route. The letters:
//
//	y  allowed: the request does what it asks
//	a  401: needs a token
//	f  403: has a token, and not for this
//	n  404: it is not there, or is a private hunt
//
// Any other status stands for itself.
//
// A row's body is the sample of its endpoint; see bodiesOf. The fixture is rebuilt after every change, so rows may
// delete things. A word in capitals is the id of a file; see matrixFiles. TestRoles derives the other cases from
// each row: cookies, other sites, private hunts and tokens that are not valid.
const matrix = `
                                                        none other own  peer otherorg org  orgall admin judge
POST   /v1/hunts                                        a    f     f    f    f        y    y      y     f
GET    /v1/hunts                                        y    y     y    y    y        y    y      y     y
GET    /v1/hunts/maze                                   y    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret                                 n    n     n    n    n        n    y      y     n
GET    /v1/hunts/nowhere                                n    n     n    n    n        n    n      n     n
PUT    /v1/hunts/maze                                   a    f     f    f    f        y    y      y     f
PUT    /v1/hunts/nowhere                                a    f     f    f    f        f    n      n     f
POST   /v1/hunts:validate                               a    f     f    f    y        y    y      y     f
POST   /v1/hunts:rehearse                               a    f     f    f    y        y    y      y     f
POST   /v1/hunts:reschedule                             a    f     f    f    y        y    y      y     f
POST   /v1/hunts:try                                    a    f     f    f    y        y    y      y     f
POST   /v1/hunts:preview                                a    f     f    f    y        y    y      y     f
GET    /v1/addresses                                    a    f     f    f    y        y    y      y     f
GET    /v1/templates                                    a    f     f    f    y        y    y      y     f
POST   /v1/hunts/maze/freeze                            a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/reveal                            a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/brand/LOGO                        n    n     n    n    n        n    n      n     n
GET    /v1/hunts/maze/texts                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/texts                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/runs                              a    f     f    f    f        f    y      y     f
POST   /v1/hunts/maze/copies                            a    f     f    f    f        f    y      y     f
POST   /v1/hunts/maze/trash                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/untrash                           a    f     f    f    f        y    y      y     f
GET    /v1/trash                                        a    f     f    f    y        y    y      y     f
POST   /v1/hunts/maze/runs:find                         y    y     y    y    y        y    y      y     y
GET    /v1/hunts/maze/visits                            a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/budget                            a    f     f    f    f        y    y      y     f
PUT    /v1/hunts/maze/budget                            a    f     f    f    f        f    f      y     f
GET    /v1/hunts/maze/time                              a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/time/repair                       a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/state                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/pauses?confirm=true               a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/pauses?from=2020-05-01T14:00:00Z&until=2020-05-01T15:00:00Z a f f f f y y    y     f
GET    /v1/hunts/maze/starts                            a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams:shift                       a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/changes                           a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze                                   a    f     f    f    f        f    y      y     f
GET    /v1/hunts/maze/leaderboard                       y    y     y    y    y        y    y      y     y
GET    /v1/hunts/maze/leaderboard?consistency=strong    a    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret/leaderboard                     n    n     n    n    n        n    y      y     n
GET    /v1/hunts/maze/leaderboard/ctftime               y    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret/leaderboard/ctftime             n    n     n    n    n        n    y      y     n
GET    /v1/hunts/maze/leaderboard/history               y    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret/leaderboard/history             n    n     n    n    n        n    y      y     n
HEAD   /v1/hunts/maze/events                            y    y     y    y    y        y    y      y     y
HEAD   /v1/hunts/secret/events                          n    n     n    n    n        n    y      y     n
POST   /v1/hunts/maze/notices                           a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/notices                           y    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret/notices                         n    n     n    n    n        n    y      y     n
GET    /v1/hunts/maze/sheets/stations                   a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/sheets/cards                      a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/stats                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/webhooks                          a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/webhooks                          a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/webhooks/none                     a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/webhooks/none/takeover            a    f     f    f    f        n    n      n     f
GET    /v1/hunts/maze/report                            a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/progress                          a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/late_play                         a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/claimed_times                     a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/late_play               a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/reports                 a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/results/preview                   a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/rejudge                           a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/submissions                       a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/timeline                          a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/wrong_answers                     a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/shared_answers                    a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/submissions:batch                 a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams                             y    y     y    y    y        y    y      y     y
POST   /v1/hunts/lake/teams                             a    f     f    f    y        f    y      y     f
POST   /v1/hunts/maze/teams:batch                       a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/teams                             a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red                         a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/ghost                       a    f     f    f    f        n    n      n     f
PATCH  /v1/hunts/maze/teams/red                         a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/token                   a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/clues                   a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/pack                    a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/ghost/pack                  a    f     f    f    f        n    n      n     f
GET    /v1/hunts/maze/teams/red/checkpoint              a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/pack/files/LOCKED       a    f     n    f    f        n    n      n     f
PUT    /v1/hunts/maze/teams/red/pack/receipt            a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/socket                  a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/changes                 a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/ghost/changes               a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/teams/red/submissions             a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/submissions             a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/skips                   a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/purchases               a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/hints                   a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/start                   a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/clues/gate/page         a    f     n    f    f        n    n      n     f
PUT    /v1/hunts/maze/teams/red/clues/gate/page/state   a    f     n    f    f        n    n      n     f
POST   /v1/hunts/maze/teams/red/adjustments             a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/teams/red/adjustments/1           a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/timeline                a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/join_code               a    f     f    f    f        y    y      y     f
POST   /v1/hunts:find                                   n    n     n    n    n        n    n      n     n
POST   /v1/hunts/maze/join                              n    n     n    n    n        n    n      n     n
POST   /v1/hunts/maze/teams/red/withdrawals             a    f     409  f    f        409  409    409   f
POST   /v1/hunts/maze/teams/red/requests                a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/requests                a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/prizes                            y    y     y    y    y        y    y      y     y
GET    /v1/hunts/maze/prizes/mug/winners                a    f     f    f    f        n    n      n     f
GET    /v1/hunts/maze/prizes/mug/winners:export         a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/resume                 a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/winners/red/collect    a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/winners/red/revoke     a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/winners/red/uncollect  a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/awards                 a    f     f    f    f        n    n      n     f
GET    /v1/hunts/maze/prizes/mug/candidates             a    f     f    f    f        n    n      n     f
GET    /v1/hunts/maze/prizes/mug/held                   a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes/mug/approve                a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/prizes:redeem                     a    f     f    f    f        n    n      n     n
POST   /v1/hunts/maze/prizes:unredeem                   a    f     f    f    f        n    n      n     n
GET    /v1/hunts/maze/inbox                             a    f     f    f    f        y    y      y     y
GET    /v1/hunts/lake/inbox                             a    f     f    f    y        f    y      y     f
GET    /v1/hunts/lake/inbox/fish.2                      a    f     f    f    n        f    n      n     f
GET    /v1/hunts/maze/inbox/blue.2                      a    f     f    f    f        y    y      y     y
GET    /v1/hunts/maze/inbox/blue.2/media/PHOTO          a    f     f    f    f        n    n      n     n
POST   /v1/hunts/maze/inbox/blue.2/claim                a    f     f    f    f        y    y      y     y
POST   /v1/hunts/maze/inbox/blue.2/release              a    f     f    f    f        y    y      y     y
POST   /v1/hunts/maze/inbox/blue.2/answer               a    f     f    f    f        y    y      y     y
POST   /v1/hunts/maze/inbox/blue.2/reject               a    f     f    f    f        y    y      y     y
POST   /v1/hunts/maze/inbox/blue.9/accept               a    f     f    f    f        n    n      n     n
POST   /v1/hunts/maze/inbox/blue.3/reopen               a    f     f    f    f        y    y      y     y
POST   /v1/hunts/maze/inbox:decide                      a    f     f    f    f        y    y      y     y
GET    /v1/hunts/maze/gallery                           a    f     f    f    f        y    y      y     y
GET    /v1/hunts/maze/photos.zip                        a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/photos/PHOTO                      n    n     n    n    n        n    n      n     n
GET    /v1/hunts/maze/screen                            y    y     y    y    y        y    y      y     y
GET    /v1/hunts/secret/screen                          n    n     n    n    n        n    y      y     n
GET    /v1/hunts/maze/teams/red/feed                    a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/album                   a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/teams/red/album.zip               a    f     y    f    f        y    y      y     f
POST   /v1/hunts/maze/inbox/blue.9/hide                 a    f     f    f    f        n    n      n     n
POST   /v1/hunts/maze/inbox/blue.9/unhide               a    f     f    f    f        n    n      n     n
POST   /v1/hunts/maze/judges                            a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/judges                            a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/judges/tk-0004                    a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/judges/tk-maze                    a    f     f    f    f        n    n      n     f
DELETE /v1/hunts/lake/judges/tk-0004                    a    f     f    f    n        f    n      n     f
POST   /v1/hunts/maze/displays                          a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/displays                          a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/displays/tk-0005                  a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/displays/tk-0004                  a    f     f    f    f        n    n      n     f
POST   /v1/hunts/maze/colleagues                        a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/colleagues                        a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/colleagues/tk-0004                a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/colleagues/tk-maze                a    f     f    f    f        n    n      n     f
POST   /v1/invitations:accept                           n    n     n    n    n        n    n      n     n
GET    /v1/session/oidc                                 y    y     y    y    y        y    y      y     y
POST   /v1/session/oidc:start                           n    n     n    n    n        n    n      n     n
POST   /v1/session/oidc:finish                          n    n     n    n    n        n    n      n     n
POST   /v1/imports                                      a    f     f    f    y        y    y      y     f
POST   /v1/team-imports                                 a    f     f    f    y        y    y      y     f
POST   /v1/team-imports?hunt=maze                       a    f     f    f    f        y    y      y     f
POST   /v1/session                                      y    y     y    y    y        y    y      y     y
DELETE /v1/session                                      y    y     y    y    y        y    y      y     y
POST   /v1/hunts/maze/media                             a    f     y    y    f        y    y      y     f
POST   /v1/hunts/maze/media?team=red                    a    f     y    f    f        y    y      y     f
GET    /v1/hunts/maze/media/COVER                       y    y     y    y    y        y    y      y     y
GET    /v1/hunts/maze/media/PROMPT                      n    n     y    y    n        y    y      y     n
GET    /v1/hunts/maze/media/HINT                        n    n     n    n    n        y    y      y     n
GET    /v1/hunts/maze/media/SOLUTION                    n    n     n    n    n        y    y      y     n
GET    /v1/hunts/maze/media/LOCKED                      n    n     n    n    n        y    y      y     n
GET    /v1/hunts/maze/media/UNUSED                      n    n     n    n    n        y    y      y     n
GET    /v1/hunts/maze/media/UNUSED/page                 a    f     f    f    f        y    y      y     f
GET    /v1/hunts/lake/media/PHOTO                       n    n     n    n    n        n    n      n     n
GET    /v1/hunts/maze/media/PHOTO                       n    n     y    n    n        y    y      y     y
DELETE /v1/hunts/maze/media/PHOTO                       a    f     f    f    f        y    y      y     f
DELETE /v1/hunts/maze/teams/red                         a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/teams/red/reset                   a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/erase                             a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/reset                             a    f     f    f    f        409  409    409   f
GET    /v1/hunts/maze/retention                         a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/export?results=true               a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/results                           a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/results?format=report             a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/results?format=clues              a    f     f    f    f        y    y      y     f
GET    /v1/hunts/maze/results?format=iof                a    f     f    f    f        y    y      y     f
POST   /v1/hunts/maze/results                           a    f     f    f    f        y    y      y     f
POST   /v1/archives                                     a    f     f    f    f        y    y      y     f
GET    /v1/audit                                        a    f     f    f    y        y    y      y     f
GET    /v1/audit?hunt=maze                              a    f     f    f    f        y    y      y     f
GET    /v1/whoami                                       a    y     y    y    y        y    y      y     y
GET    /v1/routing                                      a    y     y    y    y        y    y      y     y
GET    /v1/cluster                                      a    f     f    f    f        f    f      y     f
GET    /v1/cluster/nodes                                a    f     f    f    f        f    f      y     f
POST   /v1/cluster/nodes/n1/drain                       a    f     f    f    f        f    f      y     f
POST   /v1/cluster/nodes/n1/undrain                     a    f     f    f    f        f    f      y     f
POST   /v1/cluster/nodes/n1/leave                       a    f     f    f    f        f    f      y     f
POST   /v1/cluster/nodes/n9/leave                       a    f     f    f    f        f    f      n     f
DELETE /v1/cluster/nodes/n1?force=true                  a    f     f    f    f        f    f      y     f
POST   /v1/cluster/partitions/0/transfer                a    f     f    f    f        f    f      y     f
POST   /v1/cluster/partitions/9/transfer                a    f     f    f    f        f    f      n     f
POST   /v1/cluster/partitions/0/split                   a    f     f    f    f        f    f      y     f
POST   /v1/cluster/partitions/9/split                   a    f     f    f    f        f    f      n     f
POST   /v1/cluster/recover                              a    f     f    f    f        f    f      y     f
POST   /v1/cluster/consistency-checks                   a    f     f    f    f        f    f      y     f
GET    /v1/cluster/keys                                 a    f     f    f    f        f    f      y     f
POST   /v1/cluster/keys/rotate                          a    f     f    f    f        f    f      y     f
GET    /v1/cluster/site                                 a    f     f    f    f        f    f      y     f
PATCH  /v1/cluster/site                                 a    f     f    f    f        f    f      y     f
POST   /v1/cluster/finalize                             a    f     f    f    f        f    f      y     f
POST   /v1/cluster/backups/accept                       a    f     f    f    f        f    f      y     f
GET    /v1/cluster/partitions                           a    f     f    f    f        f    f      y     f
GET    /v1/cluster/history                              a    f     f    f    f        f    f      y     f
GET    /v1/cluster/snapshots                            a    f     f    f    f        f    f      y     f
GET    /v1/cluster/backups                              a    f     f    f    f        f    f      y     f
POST   /v1/cluster/backups                              a    f     f    f    f        f    f      y     f
POST   /v1/cluster/restores                             a    f     f    f    f        f    f      y     f
GET    /v1/cluster/lost-files                           a    f     f    f    f        f    f      y     f
POST   /v1/cluster/repairs?hunt=maze                    a    f     f    f    f        f    f      y     f
POST   /v1/tokens                                       a    f     f    f    f        f    f      y     f
GET    /v1/tokens                                       a    f     f    f    f        f    f      y     f
DELETE /v1/tokens/tk-maze                               a    f     f    f    f        f    f      y     f
GET    /v1/owners                                       a    f     f    f    f        f    f      y     f
GET    /v1/owners/ow-2                                  a    f     f    f    f        f    f      y     f
PATCH  /v1/owners/ow-2                                  a    f     f    f    f        f    f      y     f
DELETE /v1/owners/ow-2                                  a    f     f    f    f        f    f      y     f
POST   /v1/owners:invite                                a    f     f    f    f        f    f      y     f
POST   /v1/hunts/maze/transfer                          a    f     f    f    f        f    f      y     f
GET    /v1/cluster/quota                                a    f     f    f    f        f    f      y     f
PATCH  /v1/cluster/quota                                a    f     f    f    f        f    f      y     f
POST   /v1/invitations:attach                           a    f     f    f    f        f    f      f     f
GET    /livez                                           y    y     y    y    y        y    y      y     y
GET    /readyz                                          y    y     y    y    y        y    y      y     y
GET    /metrics                                         a    a     a    a    a        a    a      y     a
GET    /openapi.json                                    y    y     y    y    y        y    y      y     y
GET    /hunt.schema.json                                y    y     y    y    y        y    y      y     y
GET    /                                                y    y     y    y    y        y    y      y     y
GET    /h/maze                                          y    y     y    y    y        y    y      y     y
GET    /h/maze/clues                                    y    y     y    y    y        y    y      y     y
GET    /h/maze/board                                    y    y     y    y    y        y    y      y     y
GET    /h/maze/manifest.webmanifest                     y    y     y    y    y        y    y      y     y
GET    /admin                                           y    y     y    y    y        y    y      y     y
GET    /admin/cluster                                   y    y     y    y    y        y    y      y     y
GET    /admin/h/maze/teams                              y    y     y    y    y        y    y      y     y
GET    /docs                                            y    y     y    y    y        y    y      y     y
GET    /sw.js                                           y    y     y    y    y        y    y      y     y
GET    /sandbox/forged/index.html                       n    n     n    n    n        n    n      n     n
GET    /assets/player-1.js                              y    y     y    y    y        y    y      y     y
GET    /docs/nowhere.md                                 n    n     n    n    n        n    n      n     n
GET    /icons/64.png                                    y    y     y    y    y        y    y      y     y
`

// displayRows are the rows that a display token of the maze allows. Every other row that reads a token is f.
var displayRows = []string{
	"GET /v1/hunts/maze",
	"GET /v1/hunts/maze/brand/LOGO",
	"GET /v1/hunts/maze/leaderboard",
	"GET /v1/hunts/maze/leaderboard?consistency=strong",
	"GET /v1/hunts/maze/leaderboard/ctftime",
	"GET /v1/hunts/maze/leaderboard/history",
	"HEAD /v1/hunts/maze/events",
	"GET /v1/hunts/maze/screen",
	"GET /v1/hunts/maze/photos/PHOTO",
	"GET /v1/whoami",
}

// readerRows are the rows that a reader's token allows. There, "reader" and "ownerreader", which read the maze and its
// owner's hunts, equal the organizer of the maze, and "otherreader" is a stranger. Every other row that reads a token
// is f.
var readerRows = []string{
	"GET /v1/hunts",
	"GET /v1/hunts/maze",
	"GET /v1/hunts/secret",
	"GET /v1/hunts/nowhere",
	"GET /v1/hunts/maze/leaderboard",
	"GET /v1/hunts/maze/leaderboard?consistency=strong",
	"GET /v1/hunts/secret/leaderboard",
	"GET /v1/hunts/maze/leaderboard/ctftime",
	"GET /v1/hunts/secret/leaderboard/ctftime",
	"GET /v1/hunts/maze/leaderboard/history",
	"GET /v1/hunts/secret/leaderboard/history",
	"GET /v1/hunts/maze/stats",
	"GET /v1/hunts/maze/timeline",
	"GET /v1/hunts/maze/teams",
	"GET /v1/hunts/maze/teams/red",
	"GET /v1/hunts/maze/teams/ghost",
	"GET /v1/hunts/maze/teams/red/timeline",
	"GET /v1/hunts/maze/results",
	"GET /v1/hunts/maze/results?format=report",
	"GET /v1/hunts/maze/results?format=clues",
	"GET /v1/hunts/maze/results?format=iof",
	"GET /v1/whoami",
	"GET /v1/routing",
}

// creatorRows are the exceptions for the two creators. Otherwise "owner", who owns the maze, equals the organizer of
// the maze, and "otherowner" is a stranger to every hunt.
var creatorRows = map[string]map[string]string{
	"POST /v1/hunts":              {"otherowner": "y"},
	"POST /v1/archives":           {"otherowner": "y"},
	"POST /v1/hunts/maze/runs":    {"owner": "y"},
	"DELETE /v1/hunts/maze":       {"owner": "y"},
	"POST /v1/hunts/maze/copies":  {"owner": "y"},
	"POST /v1/invitations:attach": {"owner": "n", "otherowner": "n"},
}

// TestRevokedTokens checks that a rotated or forged token, or one of a deleted incarnation, is
// rejected even where no token is needed.
func TestRevokedTokens(t *testing.T) {
	for _, tt := range []struct {
		name string
		void func(t *testing.T, s *server)
	}{
		{"rotated", func(t *testing.T, s *server) {
			s.must(t, nil, "POST", "/v1/hunts/maze/teams/red/token", apitest.Organizer, "")
		}},
		{"earlier life", func(t *testing.T, s *server) {
			s.must(t, nil, "DELETE", "/v1/hunts/maze", apitest.Organizer, "")
			s.withMaze(t)
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := newServer(t)
			red, _ := s.withMaze(t)
			s.must(t, nil, "GET", "/v1/hunts/maze/teams/red", red, "")
			tt.void(t, s)
			for _, path := range []string{"", "/clues", "/submissions", "/socket", "/changes", "/pack", "/checkpoint"} {
				if a := s.do(t, "GET", "/v1/hunts/maze/teams/red"+path, red, ""); a.status != 401 {
					t.Errorf("GET %s: %d %s", path, a.status, a.body)
				}
			}
			if a := s.do(t, "POST", "/v1/hunts/maze/teams/red/submissions", red, `{"clue":"gate","answer":"x"}`); a.status != 401 {
				t.Errorf("POST: %d %s", a.status, a.body)
			}
			if a := s.do(t, "GET", "/v1/whoami", red, ""); a.status != 401 {
				t.Errorf("whoami: %d %s", a.status, a.body)
			}
		})
	}
	s := newServer(t)
	s.withMaze(t)
	for _, auth := range []string{"Bearer nonsense", "Bearer", "Basic YTpi", "Bearer  ", "nonsense"} {
		a := s.do(t, "GET", "/v1/hunts/maze", "", "", "Authorization", auth)
		if a.status != 401 || a.code(t) != "unauthenticated" {
			t.Errorf("Authorization: %s: %d %s", auth, a.status, a.body)
		}
	}
	if a := s.do(t, "GET", "/v1/hunts/maze", "", "", "Authorization", "bearer "+apitest.Admin); a.status != 200 {
		t.Errorf("the scheme's case matters: %d", a.status)
	}
}

// TestPublicViewHidesTheDocument: only organizers see what they wrote.
func TestPublicViewHidesTheDocument(t *testing.T) {
	w := newWorld(t)
	for column, token := range w.tokens {
		a := w.must(t, nil, "GET", "/v1/hunts/maze", token, "")
		organizer := column == "org" || column == "orgall" || column == "admin"
		if got := strings.Contains(a.body, "friend"); got != organizer {
			t.Errorf("%s sees the answers: %v", column, got)
		}
		if a.header.Get("Vary") != "Accept-Language, Authorization, Cookie" {
			t.Error("two views of one URL, and no Vary")
		}
	}
	// A list never carries documents, and shows the hunts of the token.
	for column, want := range map[string][]string{
		"none": {"lake", "maze"}, "own": {"lake", "maze"}, "org": {"lake", "maze"},
		"orgall": {"lake", "maze", "secret"},
	} {
		var out struct {
			Hunts []struct {
				ID       string          `json:"id"`
				Document json.RawMessage `json:"document"`
			} `json:"hunts"`
		}
		w.must(t, &out, "GET", "/v1/hunts", w.tokens[column], "")
		var got []string
		for _, h := range out.Hunts {
			got = append(got, h.ID)
			if h.Document != nil {
				t.Errorf("%s gets documents in a list", column)
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s sees %v, want %v", column, got, want)
		}
	}
}
