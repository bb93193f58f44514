// Prints a line if Node.js is too old. It uses only syntax that old versions can parse.
if (parseInt(process.versions.node, 10) < 26) {
  console.log('Node.js ' + process.versions.node + ' is too old: the pages need 26 or later.');
}
