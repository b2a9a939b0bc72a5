/** A Vitest reporter that appends the result of each file to the journal. */
import { cpus } from 'node:os';
import { relative } from 'node:path';
import { appendResult, UNHANDLED_ERROR } from './journal.js';

const { VERIFY_JOURNAL: folder, VERIFY_STEP: step } = process.env;

const firstLine = (error) => String(error?.message ?? error).split('\n', 1)[0];

/** @returns {import('./journal.js').CpuSeconds} the totals of the machine, which include the tests' servers */
function readCpuSeconds() {
  const sum = (read) => cpus().reduce((total, { times }) => total + read(times) / 1000, 0);
  return { busy: sum(({ user, nice, sys, irq }) => user + nice + sys + irq), idle: sum(({ idle }) => idle) };
}

export default class JournalReporter {
  /** @type {import('vitest/node').Vitest} */
  #vitest;
  #recordedErrors = new Set();
  /** @type {Map<string, import('./journal.js').CpuSeconds>} */
  #running = new Map();
  #lastCpu = readCpuSeconds();

  /** @param {import('vitest/node').Vitest} vitest */
  onInit(vitest) {
    this.#vitest = vitest;
  }

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleQueued(module) {
    this.#shareCpuTime();
    this.#running.set(module.moduleId, { busy: 0, idle: 0 });
  }

  /** Divides the time since the last call equally among the files that ran in it. */
  #shareCpuTime() {
    const now = readCpuSeconds();
    for (const cpu of this.#running.values())
      for (const kind of ['busy', 'idle'])
        cpu[kind] += (now[kind] - this.#lastCpu[kind]) / this.#running.size;
    this.#lastCpu = now;
  }

  /** @param {import('vitest/node').TestModule} module */
  onTestModuleEnd(module) {
    this.#shareCpuTime();
    const cpu = this.#running.get(module.moduleId);
    this.#running.delete(module.moduleId);
    // Vitest reports these at the end, which an interrupted run does not reach.
    this.#recordUnhandled(this.#vitest.state.getUnhandledErrors());
    const tests = (state) => [...module.children.allTests(state)];
    const failed = listFailures(module);
    if (failed.length === 0 && tests('pending').length > 0) return;
    const { setupDuration, collectDuration, duration } = module.diagnostic();
    appendResult(folder, {
      step,
      file: module.relativeModuleId,
      seconds: Math.round(setupDuration + collectDuration + duration) / 1000,
      cpu,
      passed: tests('passed').length,
      failed: failed.map(({ test, error }) => ({ test, why: firstLine(error) })),
      skipped: tests('skipped').map((test) => ({ test: test.fullName, why: test.result().note ?? '' })),
    });
    // The default reporter prints the details only when all files have run.
    for (const { test, error } of failed)
      console.error(`FAIL ${module.relativeModuleId} > ${test}\n${error?.stack}\n`, error?.diff ?? '');
  }

  onTestRunEnd(_modules, errors) {
    this.#recordUnhandled(errors);
  }

  #recordUnhandled(errors) {
    for (const error of errors.filter((each) => !this.#recordedErrors.has(each))) {
      this.#recordedErrors.add(error);
      const failure = {
        test: relative('.', error.VITEST_TEST_PATH ?? 'unknown file'),
        why: firstLine(error),
      };
      appendResult(folder, { step, file: UNHANDLED_ERROR, failed: [failure] });
    }
  }
}

/** A file that cannot be loaded, or whose hook fails, has no failed test. @param {import('vitest/node').TestModule} module */
function listFailures(module) {
  return [
    ...[module, ...module.children.allSuites()].flatMap((suite) =>
      suite.errors().map((error) => ({ test: `${suite.fullName ?? 'the file'} (outside a test)`, error })),
    ),
    ...[...module.children.allTests('failed')].map((test) => ({
      test: test.fullName,
      error: test.result().errors[0],
    })),
  ];
}
