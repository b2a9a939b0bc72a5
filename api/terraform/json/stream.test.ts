import { describe, expect, it } from 'vitest';
import { trackEngineProgress, createInstanceCollector } from '../engine/apply-progress.js';
import { instanceKey } from '../state/state.js';
import { readStreamLine } from './stream.js';

const hook = (type: string, addr: string, action: string, more: object = {}): string =>
  JSON.stringify({
    '@level': 'info',
    '@message': `${addr}: something that people read`,
    type,
    hook: {
      resource: {
        addr,
        module: '',
        resource: addr,
        resource_type: 't',
        resource_name: addr.split('.')[1],
        resource_key: null,
      },
      action,
      ...more,
    },
  });

describe('the parser for engine output', () => {
  it('reads a resource change from its hook, with any kind of key [T4.4]', () => {
    const addr = 'module.a["x y"].t.n["a/b: c (d) \\"e\\""]';
    const line = JSON.stringify({
      type: 'apply_complete',
      hook: {
        resource: {
          addr,
          module: 'module.a["x y"]',
          resource_type: 't',
          resource_name: 'n',
          resource_key: 'a/b: c (d) "e"',
        },
        action: 'create',
        id_key: 'id',
        id_value: 'i-1',
      },
    });
    expect(readStreamLine(line, String)).toEqual({
      type: 'move',
      move: { address: addr, action: 'create', status: 'completed', id: 'i-1' },
      key: instanceKey({ module: 'module.a["x y"]', type: 't', name: 'n', index: 'a/b: c (d) "e"' }),
    });
  });

  it.each([
    ['a data source', hook('apply_start', 'data.t.x', 'read')],
    ['a provisioner', hook('provision_start', 't.x', 'create')],
    ['progress', hook('apply_progress', 't.x', 'create')],
    ['text', 'Terraform has been successfully initialized! "type":"apply_start"'],
    ['a truncated line', hook('apply_start', 't.x', 'create').slice(0, -5)],
    ['a hook without a resource', '{"type":"apply_start","hook":{}}'],
    ['an empty line', ''],
  ])('reports no resource change for %s [T4.4]', (_, line) => {
    expect(readStreamLine(line, String)).toBeUndefined();
  });

  it('reads a diagnostic and its location', () => {
    const line = JSON.stringify({
      type: 'diagnostic',
      diagnostic: {
        severity: 'error',
        summary: 'Bad',
        detail: 'It is.',
        range: { filename: 'main.tf', start: { line: 3 } },
        address: 't.x',
      },
    });
    expect(readStreamLine(line, String)).toEqual({
      type: 'diagnostic',
      diagnostic: {
        severity: 'error',
        summary: 'Bad',
        detail: 'It is.',
        file: 'main.tf',
        line: 3,
        address: 't.x',
      },
    });
  });
});

function known(...keys: string[]) {
  const found = createInstanceCollector();
  for (const key of keys) found.add({ key: instanceKey({ type: 't', name: key }), isDeposed: false });
  return found;
}

describe('the changes in doubt after an apply [T8.9]', () => {
  const after = (lines: string[], before: string[], state: string[], deposed: string[] = []) => {
    const progress = trackEngineProgress(String);
    for (const line of lines) progress.line(line);
    const was = known(...before);
    for (const key of deposed) was.add({ key: instanceKey({ type: 't', name: key }), isDeposed: true });
    return progress
      .inDoubt(was, known(...state), { isStateFull: true })
      .map(({ address, action, why }) => `${action} ${address} ${why}`);
  };
  const done = (addr: string, action: string): string[] => [
    hook('apply_start', addr, action),
    hook('apply_complete', addr, action),
  ];

  it('include a change that started but did not finish', () => {
    expect(after([hook('apply_start', 't.a', 'create'), ...done('t.b', 'create')], [], ['b'])).toEqual([
      'create t.a noEnd',
    ]);
  });

  it('include a created resource that is not in the state', () => {
    expect(after([...done('t.a', 'create'), ...done('t.b', 'create')], [], ['b'])).toEqual([
      'create t.a notInState',
    ]);
  });

  it('include a deleted resource that is still in the state', () => {
    expect(after([...done('t.a', 'delete'), ...done('t.b', 'delete')], ['a', 'b'], ['a'])).toEqual([
      'delete t.a stillInState',
    ]);
  });

  it.each([
    [
      'a failed change',
      [hook('apply_start', 't.a', 'create'), hook('apply_errored', 't.a', 'create')],
      [],
      [],
      [],
    ],
    ['a replacement', [...done('t.a', 'delete'), ...done('t.a', 'create')], ['a'], ['a'], []],
    [
      'a create-before-destroy replacement',
      [...done('t.a', 'create'), ...done('t.a', 'delete')],
      ['a'],
      ['a'],
      [],
    ],
    [
      'a replacement whose create failed and left a tainted object',
      [
        ...done('t.a', 'delete'),
        hook('apply_start', 't.a', 'create'),
        hook('apply_errored', 't.a', 'create'),
      ],
      ['a'],
      ['a'],
      [],
    ],
    ['a deposed object whose successor remains', done('t.a', 'delete'), ['a'], ['a'], ['a']],
    ['an update', done('t.a', 'update'), ['a'], ['a'], []],
  ])('do not include %s', (_, lines, before, state, deposed) => {
    expect(after(lines, before, state, deposed)).toEqual([]);
  });

  it.each([
    ['no object', [], [], ['notInState']],
    ['only the earlier object', ['a'], ['a'], ['notInState']],
    ['its tainted object', [], ['a'], []],
  ])('after a crash, judge a failed create by a state with %s', (_, before, state, expected) => {
    const progress = trackEngineProgress(String);
    progress.line(hook('apply_errored', 't.a', 'create'));
    const found = progress.inDoubt(known(...before), known(...state), { isStateFull: false });
    expect(found.map(({ why }) => why)).toEqual(expected);
  });

  it('after a crash, include a deletion at an address that had a deposed object', () => {
    const progress = trackEngineProgress(String);
    progress.line(hook('apply_complete', 't.a', 'delete'));
    const state = known('a');
    state.add({ key: instanceKey({ type: 't', name: 'a' }), isDeposed: true });
    expect(progress.inDoubt(state, state, { isStateFull: false })).toMatchObject([{ why: 'stillInState' }]);
  });

  it('include the ID that the engine reported', () => {
    const progress = trackEngineProgress(String);
    progress.line(hook('apply_start', 't.a', 'delete', { id_value: 'i-1' }));
    expect(progress.inDoubt(known('a'), known('a'), { isStateFull: true })).toEqual([
      { address: 't.a', action: 'delete', id: 'i-1', why: 'noEnd' },
    ]);
  });
});

it('diagnostics are limited in number, with errors first', () => {
  const progress = trackEngineProgress(String);
  const emit = (severity: string, summary: string): void =>
    void progress.line(JSON.stringify({ type: 'diagnostic', diagnostic: { severity, summary } }));
  for (let i = 0; i < 30; i += 1) emit('warning', `w${i}`);
  emit('error', 'e');
  const found = progress.diagnostics();
  expect(found).toHaveLength(20);
  expect(found[0]).toEqual({ severity: 'error', summary: 'e' });
});
