import { PassThrough } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { askYesNo } from './confirm.js';
import { createStyle } from './render/style.js';

/** Prompts, types `typed`, and returns the answer and all output. */
async function answerPrompt(typed: string, color: boolean): Promise<{ answer: boolean; written: string }> {
  const input = new PassThrough();
  const output = new PassThrough();
  let written = '';
  output.on('data', (chunk: Buffer) => {
    const wasAsked = written.includes('(y/N)');
    written += chunk.toString();
    // The prompt reads input only after it has been written.
    if (!wasAsked && written.includes('(y/N)')) setImmediate(() => input.write(typed));
  });
  const answer = await askYesNo('Start this run?', createStyle({ color, unicode: true }), { input, output });
  return { answer, written };
}

// oxlint-disable-next-line no-control-regex -- matches ANSI color sequences
const COLORS = /\x1b\[[0-9;]*m/;

describe('a confirmation prompt', () => {
  it('has no colors when they are disabled', async () => {
    const plain = await answerPrompt('y\r', false);
    expect(plain.answer).toBe(true);
    expect(plain.written).toContain('Start this run?');
    expect(plain.written).not.toMatch(COLORS);
    expect((await answerPrompt('y\r', true)).written).toMatch(COLORS);
  });

  it('defaults to no unless the answer is yes', async () => {
    expect((await answerPrompt('\r', false)).answer).toBe(false);
    expect((await answerPrompt('n\r', false)).answer).toBe(false);
    expect((await answerPrompt('yellow\r', false)).answer).toBe(false);
    expect((await answerPrompt('Yes\r', false)).answer).toBe(true);
  });

  it('returns no when the input ends', async () => {
    const input = new PassThrough();
    const asking = askYesNo('Start?', createStyle({ color: false, unicode: true }), {
      input,
      output: new PassThrough(),
    });
    input.end();
    expect(await asking).toBe(false);
  });
});
