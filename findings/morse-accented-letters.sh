#!/usr/bin/env bash
# morse 0.1.0, morse-node 0.1.1, morsee 1.0.10 and morse-decoder 4.0.1 (npm) translate Morse code. ITU-R M.1677-1 has
# one accented letter, É (..-..), so "café" should come back from each. It comes back only from morse.
#  - morse-node drops É without an error, although it is asked for the ITU's alphabet.
#  - morsee and morse-decoder read the code of É as the Polish Ę.
#  - morsee writes accented letters with other characters (U+00B7 and U+2212) than the rest of the same word, so it
#    cannot read the É of the other libraries.
#  - morse-decoder lists Hebrew, Japanese and Korean, but turns a final letter, a voiced kana and every Hangul
#    syllable into "#".
# Cairn uses none of them. Its puzzles spell É as E, and print their key (httpapi/web/src/admin/editor/puzzles).
# The script fails if the output differs from what was seen, at its end.
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"
cat >main.js <<'JS'
for (const name of ['morse', 'morse-node', 'morsee', 'morse-decoder']) {
  const library = name === 'morse-node' ? require(name).create('ITU') : require(name);
  const code = library.encode('café').trim();
  console.log(`${name}: ${code} = ${library.decode(code).trim()}`);
}
console.log('morsee reads the standard code as', require('morsee').decode('-.-. .- ..-. ..-..').trim());

const { encode, decode } = require('morse-decoder');
for (const [word, priority] of [['שלום', 7], ['レイゾウコ', 10], ['보물', 11]]) {
  console.log(decode(encode(word, { priority }), { priority }));
}
JS
npm install --silent --ignore-scripts --prefix . morse@0.1.0 morse-node@0.1.1 morsee@1.0.10 morse-decoder@4.0.1
node main.js | tee got
diff - got <<'WANT'
morse: -.-. .- ..-. ..-.. = CAFÉ
morse-node: -.-. .- ..-. = caf
morsee: -.-. .- ..-. ··−·· = cafę
morse-decoder: -.-. .- ..-. ..-.. = CAFĘ
morsee reads the standard code as caf
שלו#
レイ#ウコ
##
WANT
