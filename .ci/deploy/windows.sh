#!/usr/bin/env bash
# Runs the Windows binary under Wine: a node is killed and restarted, backed up and restored.
# Wine enforces Windows' sharing modes and locks, but it is not NTFS. Uses the ports 26450 to 26452.
. "$(dirname "$0")/common.sh"
need wine x86_64-w64-mingw32-ld openssl
CGO_ENABLED=0 GOOS=windows GOARCH=amd64 go build -o "$dir/cairn.exe" .
cp -r docs/examples/city-trail "$dir/trail"
cd "$dir"
export WINEPREFIX=$dir/wine WINEDEBUG=-all WINEDLLOVERRIDES=mscoree,mshtml=
cleanup() { wineserver -k && wineserver -w; }
wine winecfg -v win10 2>/dev/null

# Go needs ProcessPrng, which Wine has since 8.15. RtlGenRandom has the same signature.
dll=$WINEPREFIX/drive_c/windows/system32/bcryptprimitives.dll
if [ ! -e "$dll" ]; then
	printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >prng.def
	x86_64-w64-mingw32-as -o empty.o </dev/null
	x86_64-w64-mingw32-ld -shared -e 0 -o "$dll" empty.o prng.def
fi

create_secrets secrets
export CAIRN_ADDR=http://127.0.0.1:26450 CAIRN_KEY_FILE='secrets\key'
CAIRN_TOKEN=$(cat secrets/admin-token) && export CAIRN_TOKEN
cairn() { wine cairn.exe "$@" </dev/null; }
serve() {
	wine cairn.exe serve --http 127.0.0.1:26450 --cluster 127.0.0.1:26451 --data "$@" >>node.log 2>&1 &
	pids=($!)
	cairn ready --wait 2m
}
standings() { cairn api getTeam -f hunt=park -f team=red | grep '"score":10,'; }

serve 'C:\Cairn data' --initial-admin-token-file 'secrets\admin-token'
cairn hunt create -f hunt.json
cairn hunt create -f 'trail\hunt.yaml' # with pictures
cairn team add park red
cairn submit park gate iron --team red
{ cairn serve --data 'C:\Cairn data' --http 127.0.0.1:0 --cluster 127.0.0.1:26452 2>&1 || true; } | grep 'process [0-9]* has .* open'

kill -9 "${pids[0]}" && wait "${pids[0]}" 2>/dev/null || true
serve 'C:\Cairn data'
standings
cairn hunt export gull-island -f before.zip
cairn hunt create -f before.zip --id copy
for _ in 1 2 3; do cairn backup create backup.cairn; done # replaces the file, and old snapshots

kill -INT "${pids[0]}" && wait "${pids[0]}" # Ctrl-C
cairn backup restore backup.cairn --data restored
serve restored
standings
cairn hunt export gull-island -f after.zip
pass
