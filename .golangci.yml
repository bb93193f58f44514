# "make lint" runs this with the version that .ci/lint/go.mod pins. Four rules that no linter can express are tests in
# httpapi/systemtest/conventions: no go statement in the game service or in authoring, no examination of an error's
# text, no sleep to wait in a test, and no mix of && and || without parentheses.
version: "2"

run:
  build-tags: [full, turncheck, countsteps]
  relative-path-mode: gomod

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      module-path: cairn
      extra: {group-params: true, clothe-returns: true, balance-calls: true}

linters:
  default: none
  enable: [depguard, forbidigo, godox, govet, lll, revive, staticcheck, unused]

  settings:
    # A pattern of files is matched against absolute paths, and a package is a prefix of import paths. Where both
    # match, the longer of an allowed and a denied prefix wins. The compiler enforces the rest, through the
    # directories named internal.
    depguard:
      rules:
        # Imports point down, also in tests: main, httpapi, cluster, store. All but store may import fsm.
        cluster:
          files: ["${base-path}/cluster/**"]
          deny:
            - {pkg: cairn/httpapi, desc: "imports point down: main, httpapi, cluster, store"}
        store:
          list-mode: lax
          files: ["${base-path}/store/**"]
          allow: [cairn/store, cairn/testdata]
          deny:
            - {pkg: cairn/, desc: store imports no other layer}
        fsm:
          list-mode: lax
          files: ["${base-path}/fsm/**"]
          allow: [cairn/fsm, cairn/testdata]
          deny:
            - {pkg: cairn/, desc: fsm imports no other layer}
        testdata:
          list-mode: lax
          files: ["${base-path}/testdata/**"]
          allow: [cairn/testdata]
          deny:
            - {pkg: cairn/, desc: testdata imports no other layer}
        raft:
          files:
            - $all
            - "!${base-path}/cluster/**"
            - "!${base-path}/store/**"
            - "!${base-path}/httpapi/systemtest/bench/**" # its baseline is a plain Raft group
          deny:
            - {pkg: github.com/hashicorp/raft, desc: Raft stays inside cluster and store}

        planted:
          files: [$all, "!$test", "!${base-path}/cluster/clustertest/simulation/**"]
          deny:
            - {pkg: cairn/fsm/partition/planted, desc: the program must have no way to trigger a panic}

        # The game is fsm/game and cluster/hunt, and the engine is the rest of fsm, store and cluster. Tests and
        # their harness combine the two.
        engine:
          files:
            - "${base-path}/{fsm,store,cluster}/**"
            - "!${base-path}/{fsm/game,cluster/hunt,cluster/clustertest}/**"
            - "!$test"
          deny:
            - {pkg: cairn/fsm/game, desc: the engine does not import the game}
            - {pkg: cairn/cluster/hunt, desc: the engine does not import the game}
        game:
          list-mode: lax
          files: ["${base-path}/cluster/hunt/**", "!$test"]
          allow:
            - cairn/fsm
            - cairn/cluster/hunt
            # The engine's interface.
            - cairn/cluster/engine
            - cairn/cluster/admission
            - cairn/cluster/delay
            - cairn/cluster/worker
            - cairn/cluster/internal/atrest
          deny:
            - {pkg: cairn/, desc: the game imports the engine only through its interface}
            - &errgroup
              {pkg: golang.org/x/sync/errgroup, desc: "a panic in its goroutines stops the node: use engine.Group"}

        # Authoring also runs in a worker process and on the command line, where there is no cluster. The rule
        # "cluster" keeps the code that runs a hunt from importing it.
        authoring:
          list-mode: lax
          files: ["${base-path}/httpapi/internal/authoring/**", "!$test"]
          allow:
            - cairn/fsm
            - cairn/cluster/hunt
            - cairn/cluster/admission
            - cairn/cluster/worker
            - cairn/httpapi/rest
            - cairn/httpapi/internal/authoring
          deny:
            - {pkg: cairn/, desc: "authoring needs neither the engine nor the HTTP server"}
            - *errgroup

        # The controller's table describes the cluster, and would be the same for another game. See also forbidigo.
        table:
          list-mode: lax
          files: ["${base-path}/fsm/controller/table/**"]
          allow: [cairn/fsm$, cairn/fsm/feature, cairn/fsm/controller/internal]
          deny:
            - {pkg: cairn/, desc: the table knows no word of the game}

        # Every replica must compute the same state from the same log, also with another release of Go.
        pure:
          list-mode: lax
          files: ["${base-path}/fsm/**", "!$test"]
          allow: [unicode/utf8]
          deny:
            - {pkg: os, desc: &io a state machine does no I/O}
            - {pkg: net, desc: *io}
            - {pkg: syscall, desc: *io}
            - {pkg: io/ioutil, desc: *io}
            - {pkg: log, desc: *io}
            - {pkg: math/rand, desc: &random a state machine is a function of its log}
            - {pkg: crypto/rand, desc: *random}
            - {pkg: runtime, desc: *random}
            - {pkg: testing, desc: *random}
            - {pkg: unicode, desc: &tables its tables change between releases}
            - {pkg: golang.org/x/text, desc: *tables}

    forbidigo:
      analyze-types: true # so that an import under another name is also found
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Sleep|Tick|NewTicker|NewTimer)$
          msg: a state machine has no clock; pass the time as a field of the command
        - pattern: (?i)hunt|team|clue|prize|guess|player|organizer|judge|owner|token|session|notice
          pkg: ^cairn/fsm/controller/table$
          msg: the table knows no word of the game, so it cannot declare this name
        - pattern: ^fsm\.(Hunt|Team|Layout|Pause|Rewind)
          msg: the table knows no word of the game, so it cannot use this name

    godox:
      keywords: [TODO, FIXME, XXX] # do it, or say in README.md what is not done

    lll:
      line-length: 120
      tab-width: 4

    revive:
      rules:
        - name: package-naming
          arguments:
            - skip-default-bad-name-check: true
              skip-collision-with-go-std: true
              user-defined-bad-names: [util, utils, common, helper, helpers, types, misc, shared, base]

    staticcheck:
      checks: ["SA*", "S1*", "ST*", "-ST1000", "-ST1003", "-ST1016", "-ST1020", "-ST1021", "-ST1022", "-ST1023"]

  exclusions:
    rules:
      # Only the state machines are forbidden to read the clock.
      - {linters: [forbidigo], text: has no clock, path-except: ^fsm/}
      - {linters: [forbidigo], text: knows no word of the game, path-except: ^fsm/controller/table/}
      - {linters: [forbidigo], path: _test\.go$}
      # Splitting a message or a URL would hide it from a search, and a raw string or a struct tag cannot be split.
      - {linters: [lll], source: '^\s*((\w+:\s+)?"([^"\\]|\\.)*"[,)}+ ]*|//\s*\S+)$'}
      - {linters: [lll], source: "`"}
      # The linter cannot see that a line is inside a raw string, so test data is recognized by its form: JSON and
      # YAML. Other raw strings need a nolint comment.
      - {linters: [lll], path: _test\.go$, source: '\{"\w+": ?|^\s*("\w+":\[|- \{)'}
