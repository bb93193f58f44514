#!/usr/bin/env bash
# Makes the recordings of this directory with FFmpeg 5.1. Each has a position in its metadata. The movies also have
# it in a track of their own, and the MP3 file in its cover.
set -euo pipefail
cd "$(dirname "$0")"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

place=+47.2057+008.5000/
video=(-f lavfi -i color=red:size=64x64:rate=5:duration=0.4)
sound=(-f lavfi -i sine=sample_rate=8000:duration=0.2)
tags=(-metadata "location=$place" -metadata "comment=$place")
record() { ffmpeg -loglevel error -y "$@"; }

printf '1\n00:00:00,000 --> 00:00:00,300\n%s\n' "$place" >"$tmp/log.srt"
record "${video[@]}" -frames:v 1 "$tmp/cover.jpg"
printf %s "$place" >>"$tmp/cover.jpg"

record "${video[@]}" "${sound[@]}" -i "$tmp/log.srt" "${tags[@]}" -c:s mov_text -movflags use_metadata_tags place.mov
record "${video[@]}" -i "$tmp/log.srt" "${tags[@]}" -c:s mov_text -movflags faststart place.mp4
record "${video[@]}" "${tags[@]}" -c:v libx265 -x265-params log-level=none:info=0 -tag:v hvc1 place-hevc.mov
record "${video[@]}" "${tags[@]}" place.webm
record "${sound[@]}" -i "$tmp/cover.jpg" "${tags[@]}" -map 0 -map 1 -c:v copy -write_id3v1 1 place.mp3
for extension in m4a wav opus ogg; do
	record "${sound[@]}" "${tags[@]}" "place.$extension"
done
record "${sound[@]}" "${tags[@]}" -metadata_header_padding 0 place.flac
