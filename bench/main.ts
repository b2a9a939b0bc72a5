/** The entry point of `npm run bench`. */
import { errorMessage } from '../api/core/errors.js';
import { createProcessTerminal } from '../client/cli/core/terminal.js';
import { createProgress } from './lib/progress.js';
import { formatModelReport } from './model/report.js';
import { parseBenchOptions } from './options.js';
import { readResults, writeResults } from './report/results.js';
import { formatBenchReport } from './report/text.js';
import { runBench } from './run.js';
import { SCENARIOS } from './scenarios/index.js';

const terminal = createProcessTerminal(process);
const parsed = parseBenchOptions(process.argv.slice(2), SCENARIOS);
switch (parsed.kind) {
  case 'help':
  case 'list':
    terminal.out(parsed.text);
    break;
  case 'invalid':
    terminal.note(parsed.message);
    terminal.note('run "npm run bench -- --help" for usage');
    process.exitCode = 2;
    break;
  case 'model':
    try {
      for (const line of formatModelReport(await readResults(parsed.from), parsed)) terminal.out(line);
    } catch (error) {
      terminal.note(errorMessage(error));
      process.exitCode = 1;
    }
    break;
  case 'run': {
    const { options } = parsed;
    const stop = new AbortController();
    process.once('SIGINT', () => {
      terminal.note(
        'stopping after this repetition; press Ctrl-C again to exit immediately, which may leave processes running',
      );
      stop.abort(new Error('interrupted'));
    });
    try {
      // Read the baseline first, so that a bad path fails before an hour of measuring.
      const earlier = options.compare === undefined ? undefined : await readResults(options.compare);
      const results = await runBench(options, createProgress(process.stderr), stop.signal);
      if (options.out !== undefined) await writeResults(options.out, results);
      const lines = formatBenchReport(results, {
        style: terminal.outStyle,
        all: options.all,
        ...(earlier !== undefined && { earlier }),
      });
      for (const line of lines) terminal.out(line);
      if (results.failures.length > 0) process.exitCode = 1;
    } catch (error) {
      terminal.note(errorMessage(error));
      process.exitCode = 1;
    }
    break;
  }
}
