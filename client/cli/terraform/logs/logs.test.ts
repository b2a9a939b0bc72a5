import { describe, expect, it } from 'vitest';
import { createStyle } from '../../core/render/style.js';
import { formatEngineLine } from './engine-line.js';
import { createServerLogReader } from './log-reader.js';

const style = createStyle({ color: false, unicode: true });
const RUN = '11111111-2222-4333-8444-555555555555';

describe('formatting a line of engine output', () => {
  it.each([
    ['{"@message":"net_vpc.a: Creating...","type":"apply_start"}', 'net_vpc.a: Creating...'],
    ['{"@message":"Terraform 1.11.4","type":"version"}', undefined],
    [
      '{"@message":"Error: x","type":"diagnostic","diagnostic":{"severity":"error","summary":"No quota","detail":"ask for more","range":{"filename":"main.tf","start":{"line":7}}}}',
      'error: No quota (main.tf:7): ask for more',
    ],
    ['plain text', 'plain text'],
    ['{"torn', '{"torn'],
    ['', undefined],
  ])('%s', (line, shown) => {
    expect(formatEngineLine(line, style)).toBe(shown);
  });

  it.each([
    'a\u0000b\u001b[2Jc',
    '{"@message":"a\\u0000b\\u001b[2Jc"}',
    '{"diagnostic":{"severity":"error","summary":"a\\u001b[2Jc"}}',
  ])('writes no control characters to the terminal: %j', (line) => {
    // eslint-disable-next-line no-control-regex -- the test checks for control characters
    expect(formatEngineLine(line, style)).not.toMatch(/[\u0000-\u001f\u007f]/);
  });
});

/** A fake server whose logs can grow. */
function fakeLogServer(logs: Record<string, string>) {
  const asked: string[] = [];
  return {
    asked,
    async request(_method: string, path: string) {
      asked.push(path);
      const [, name = '', offset = '0'] = /-((?:plan-\d|apply)\/log\/\w+)\?offset=(\d+)$/.exec(path) ?? [];
      const text = logs[name];
      const bytes = Buffer.from(text ?? '').subarray(Number(offset));
      return Promise.resolve({ status: text === undefined ? 404 : 200, bytes, body: {} });
    },
  };
}

describe('the log reader for a run', () => {
  it('resumes at the last offset and returns only complete lines and characters', async () => {
    const whole = Buffer.from('one\ntwö\nthree');
    const logs = { 'plan-1/log/out': whole.subarray(0, 7).toString('latin1'), 'plan-1/log/err': '' };
    const bytes = { end: 7 };
    const server = {
      ...fakeLogServer(logs),
      async request(_method: string, path: string) {
        const offset = Number(/offset=(\d+)/.exec(path)?.[1] ?? 0);
        const isOut = path.includes('-plan-1/log/out');
        if (!path.includes('-plan-1/'))
          return Promise.resolve({ status: 404, bytes: Buffer.alloc(0), body: {} });
        const part = isOut ? whole.subarray(offset, bytes.end) : Buffer.alloc(0);
        return Promise.resolve({ status: 200, bytes: part, body: {} });
      },
    };
    const reader = createServerLogReader(server, RUN);
    const read = async (isEnd: boolean): Promise<string[]> =>
      (await reader.read(isEnd)).flatMap(({ lines }) => lines);
    expect(await read(false)).toEqual(['one']);
    bytes.end = whole.length;
    expect(await read(false)).toEqual(['twö']);
    expect(await read(true)).toEqual(['three']);
    expect(await read(true)).toEqual([]);
  });

  it('returns the logs of every plan and of the apply, including a lost plan', async () => {
    const server = fakeLogServer({
      'plan-1/log/out': 'a\n',
      'plan-1/log/err': 'e\n',
      'plan-2/log/out': 'b\n',
      'plan-2/log/err': '',
      'apply/log/out': 'c\n',
      'apply/log/err': '',
    });
    const parts = await createServerLogReader(server, RUN).read(true);
    expect(parts.filter(({ lines }) => lines.length > 0)).toEqual([
      { operation: 'plan-1', stream: 'out', lines: ['a'] },
      { operation: 'plan-1', stream: 'err', lines: ['e'] },
      { operation: 'plan-2', stream: 'out', lines: ['b'] },
      { operation: 'apply', stream: 'out', lines: ['c'] },
    ]);
    expect(server.asked[0]).toBe(`/ops/v1/${RUN}-plan-1/log/out?offset=0`);
  });
});
