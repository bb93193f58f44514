#!/usr/bin/env bash
# Moves all hunts from Cairn 1.2.0 to version 2. See "Moving from 1.x" in docs/operate/operations.md.
#
# Usage: move-from-1x.sh export|import PROGRAM DIRECTORY
#
# PROGRAM is the cairn program of the server that CAIRN_ADDR names, and CAIRN_TOKEN is an admin's token there. The
# script prints a line for each thing that you have to do or to know. A hunt that fails does not stop the others.
set -euo pipefail
shopt -s nullglob
umask 077 # the directory has answers, voucher codes and personal data

if [ $# -ne 3 ] || { [ "$1" != export ] && [ "$1" != import ]; }; then
	echo "Usage: $0 export|import PROGRAM DIRECTORY" >&2
	exit 2
fi
command -v jq >/dev/null || { echo 'This script needs jq.' >&2; exit 1; }
program=$2 dir=$3 failures=0

cairn() { command "$program" "$@"; }

# Runs a function for each of the ids that follow, and puts the id before each line of its output.
for_each() {
	local step=$1 id
	shift
	for id; do
		# Within "if" or before "||", the function would go on after a command has failed.
		set +e
		(set -e; "$step" "$id") 2>&1 | sed "s/^/$id: /"
		[ $? -eq 0 ] || { echo "$id: FAILED: $step"; failures=$((failures + 1)); }
		set -e
	done
}

# Saves a hunt's archive, and beside it what the archive lacks.
export_hunt() {
	local to=$dir/hunts/$1 list prize
	mkdir "$to"
	cairn hunt export "$1" --results -f "$to/archive.zip" >/dev/null
	cairn hunt results "$1" >"$to/results.csv"
	cairn api getHunt -f hunt="$1" >"$to/hunt.json"
	for prize in $(jq -r '.document.prizes[]?.id' "$to/hunt.json"); do
		cairn prize winners "$1" "$prize" -o json >"$to/winners-$prize.json"
	done

	jq -r '.series // empty | "is a later run; its printed sheets will lead to \(.)"' "$to/hunt.json"
	for list in Colleagues Displays Webhooks Notices; do
		cairn api "list$list" -f hunt="$1" >"$to/$list.json"
		jq -r 'to_entries[] | select(.value | arrays | length > 0) | "not moved: \(.key) (\(.value | length))"' \
			"$to/$list.json"
	done
	cairn api getBudget -f hunt="$1" |
		jq -r 'select(.bytes > 64 * 1048576) | "not moved: its storage budget of \(.bytes / 1048576) MiB"'
}

export_owner() { cairn api getOwner -f owner="$1" >"$dir/owners/$1"; }

export_all() {
	local quota hunts
	quota=$(cairn api getDefaultQuota) # only an admin can read it, and any other token would miss hunts
	hunts=$(cairn hunt list -o json)
	mkdir "$dir" "$dir/hunts" "$dir/owners"
	echo "$quota" >"$dir/quota.json"

	for_each export_hunt $(jq -r '.hunts[].id' <<<"$hunts")
	for_each export_owner $(jq -r '[.hunts[].owner // empty] | unique[]' <<<"$hunts")
	cairn hunt list-trash -o json | jq -r '.hunts[] | "\(.id): not moved: it is in the trash"'
	echo "Exported $(jq '.hunts | length' <<<"$hunts") hunts to $dir, with $failures failures."
}

has_codes() { jq -e 'any(.document.prizes[]?; .codes | length > 0)' >/dev/null; }

import_hunt() {
	local from=$dir/hunts/$1

	# Voucher codes are added before the results, because a former prize by rank takes none once it has winners.
	# A hunt that has its codes is from an earlier attempt, and no longer equals its archive.
	if ! has_codes <"$from/hunt.json"; then
		cairn hunt create -f "$from/archive.zip" -o json >"$from/created.json"
	elif ! cairn api getHunt -f hunt="$1" 2>/dev/null | has_codes; then
		cairn hunt create -f "$from/archive.zip" -o json >"$from/created.json"
		cairn api getHunt -f hunt="$1" | jq --slurpfile old "$from/hunt.json" '
			($old[0].document.prizes | map({(.id): .codes}) | add) as $codes | .document
			| .prizes[]? |= if $codes[.id] then del(.count) + {codes: $codes[.id]} else . end
		' | cairn api replaceHunt -f hunt="$1" -H 'If-Match: *' --input - >/dev/null
	fi
	cairn replay "$1" "$from/archive.zip" -o json >"$from/replayed.json"

	# The warnings about the archive and its teams are the same for all hunts. The export has said more exactly what
	# each hunt loses, and the last line of the import covers the cards.
	jq -rs '[.[].warnings[]? | select(.path != "archive" and .path != "teams") | .detail] | unique[]' \
		"$from/created.json" "$from/replayed.json"
}

# Creates an owner with the old name, quota and hunts, and adds the link with which it signs in to invitations.csv.
import_owner() {
	local old=$dir/owners/$1 hunts hunt owner invitation
	hunts=$(jq -r '.hunts - .trash | .[]' "$old")

	# After an earlier attempt, the first hunt names the new owner.
	owner=$(cairn api getHunt -f hunt="${hunts%%$'\n'*}" | jq -r '.owner // empty')
	if [ -z "$owner" ]; then
		invitation=$(jq '{name, ttl: "720h"}' "$old" | cairn api inviteOwner --input -)
		owner=$(jq -r .owner <<<"$invitation")
		# A spreadsheet would run a name that begins like a formula.
		jq -r '[(.name // "" | sub("^(?<sign>[-=+@])"; " \(.sign)")), .owner, .url] | @csv' <<<"$invitation" >>"$dir/invitations.csv"
	fi

	# An owner can have more hunts than its quota allows now, and a suspension pauses only the hunts that it has.
	jq '{quota: {hunts: (.hunts | length)}}' "$old" | cairn api updateOwner -f owner="$owner" --input - >/dev/null
	for hunt in $hunts; do
		cairn api transferHunt -f hunt="$hunt" -f owner="$owner" >/dev/null
	done
	jq '{quota: (.overrides + {reset: true}), suspended: has("suspended_at")}' "$old" |
		cairn api updateOwner -f owner="$owner" --input - >/dev/null
}

compare_results() { cairn hunt results "$1" | diff "$dir/hunts/$1/results.csv" -; }

import_all() {
	local hunts owners
	hunts=$(ls "$dir/hunts")
	owners=$(ls "$dir/owners")
	cairn api updateDefaultQuota --input "$dir/quota.json" >/dev/null

	for_each import_hunt $hunts
	for_each import_owner $owners
	for_each compare_results $hunts
	echo "Imported and compared $(($(wc -w <<<"$hunts"))) hunts, with $failures failures. All teams need new cards."
	[ -z "$owners" ] || echo "Send each owner its link from $dir/invitations.csv."
}

"$1_all"
[ "$failures" -eq 0 ]
