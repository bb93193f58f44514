// Fails with instructions if Node.js is too old for Vite. It uses only syntax that old versions can parse.
var version = process.versions.node.split('.').map(Number);
var major = version[0];
var minor = version[1];
if (!((major === 20 && minor >= 19) || (major === 22 && minor >= 12) || major > 22)) {
  console.error('Node.js ' + process.versions.node + ' cannot build the web pages: they need 20.19, 22.12 or later.');
  console.error('Install a current version from https://nodejs.org, or run "go build" for a server without pages.');
  process.exit(1);
}
