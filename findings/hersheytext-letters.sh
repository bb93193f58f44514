#!/usr/bin/env bash
# hersheytext 2.0.0 (npm) draws a text as strokes, which should suit mirror writing whose source has no text.
#  - Each path has an attribute "letter", so the drawing's source still spells the text.
#  - The default font leaves out Ü, without a gap or an error: TÜR has the same drawing as TR.
#  - With that font, renderTextArray returns null for a space and for Ü. With hershey_sans_1, it returns both glyphs.
# Cairn does not use it, and has its own strokes (httpapi/web/src/admin/editor/puzzles/mirror.ts).
# The script fails if the output differs from what was seen, at its end.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >main.js <<'JS'
const { renderTextSVG, renderTextArray } = require('hersheytext');

console.log(renderTextSVG('OAK').match(/letter="."/g).join(' '));
console.log('TÜR is drawn as TR:', renderTextSVG('TÜR') === renderTextSVG('TR'));
for (const options of [{}, { font: 'hershey_sans_1' }]) {
  console.log(JSON.stringify(renderTextArray('A Ü', options).map((glyph) => glyph && glyph.name)));
}
JS
npm install --silent --ignore-scripts --prefix . hersheytext@2.0.0
node main.js | tee got
diff - got <<'WANT'
letter="O" letter="A" letter="K"
TÜR is drawn as TR: true
["A",null,null]
["A","space","Udieresis"]
WANT
