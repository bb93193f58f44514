// Prints a line if Node.js is too old for Vite. It uses only syntax that old versions can parse.
var version = process.versions.node.split('.').map(Number);
var major = version[0];
var minor = version[1];
if (!((major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22)) {
  console.log('Node.js ' + process.versions.node + ' is too old: the pages need 20.19, 22.12 or later.');
}
