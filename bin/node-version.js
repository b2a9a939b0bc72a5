/** Exits with code 3 on a Node.js that is too old for Drover. */
export function requireSupportedNode() {
  const [major, minor] = process.versions.node.split('.').map(Number);
  if (major > 20 || (major === 20 && minor >= 19)) return;
  console.error(
    `error: Node.js ${process.versions.node} is too old for Drover; install Node.js 20.19, 22 or 24`,
  );
  process.exit(3);
}
