/**
 * Loaded into every Node.js process and thread of a run with `--coverage`. It appends the functions that were called to
 * a file while the process runs, because tests end most components with SIGKILL, which NODE_V8_COVERAGE does not survive.
 */
const { appendFileSync, existsSync, renameSync, writeFileSync } = require('node:fs');
const { Session } = require('node:inspector');
const path = require('node:path');
const { pathToFileURL } = require('node:url');
const { threadId } = require('node:worker_threads');

const FLUSH_MS = 1000;
const ROOT = pathToFileURL(path.resolve(__dirname, '..', '..')).href;

/** A workflow bundle is loaded from text, under a name of its own. */
const isOwn = (url) =>
  url.includes('workflow-bundle') ||
  (url.startsWith(ROOT) && !/\/node_modules\/|^\/(test|scripts)\/|\.test\./.test(url.slice(ROOT.length)));

function collect(folder) {
  const calls = path.join(folder, `${process.pid}-${threadId}.calls`);
  const session = new Session();
  /** A session with its own thread answers synchronously. */
  function request(method, parameters) {
    let answer;
    session.post(method, parameters, (_error, result) => (answer = result));
    return answer;
  }
  const hashes = new Map();

  /** Vitest transforms its modules in memory, so the report cannot read them from their files. */
  function saveScript({ params: { scriptId, url, hash } }) {
    if (!isOwn(url)) return;
    hashes.set(scriptId, hash);
    const file = path.join(folder, `${hash}.script`);
    if (existsSync(file)) return;
    const { scriptSource: code } = request('Debugger.getScriptSource', { scriptId });
    writeFileSync(`${calls}.draft`, JSON.stringify({ url, code }));
    renameSync(`${calls}.draft`, file);
  }

  function flush() {
    for (const { scriptId, functions } of request('Profiler.takePreciseCoverage').result) {
      const called = functions.map(({ ranges }) => ranges[0]).filter(({ count }) => count > 0);
      if (!hashes.has(scriptId) || called.length === 0) continue;
      const ranges = called.map(({ startOffset, endOffset }) => `${startOffset}-${endOffset}`);
      appendFileSync(calls, `${hashes.get(scriptId)} ${ranges.join(' ')}\n`);
    }
  }

  session.connect();
  session.on('Debugger.scriptParsed', saveScript);
  for (const method of ['Debugger.enable', 'Profiler.enable']) request(method);
  request('Profiler.startPreciseCoverage', { callCount: false, detailed: false });
  setInterval(flush, FLUSH_MS).unref();
  process.once('exit', flush);
  globalThis.flushCoverage = flush;
}

if (process.env.VERIFY_COVERAGE !== undefined) collect(process.env.VERIFY_COVERAGE);
