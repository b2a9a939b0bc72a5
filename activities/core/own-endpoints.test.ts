import { describe, expect, it } from 'vitest';
import { listOwnEndpoints } from './own-endpoints.js';

const listed = (options: Partial<Parameters<typeof listOwnEndpoints>[0]>): string[] =>
  listOwnEndpoints({ temporal: 'temporal.example:17233', workerPorts: [], never: [], ...options }).map(
    ({ host, port }) => `${host}:${port}`,
  );

describe('the endpoints that actions cannot reach', () => {
  it("include Temporal's frontend, its HTTP API and, unless configured, the default Web UI ports", () => {
    expect(listed({})).toEqual([
      'temporal.example:17233',
      'temporal.example:7233',
      'temporal.example:7243',
      'temporal.example:8233',
      'temporal.example:8080',
    ]);
  });

  it('include the configured Web UI instead of its default ports', () => {
    const found = listed({ temporalUi: { host: 'ui.example', port: 443 } });
    expect(found).toContain('ui.example:443');
    expect(found).not.toContain('temporal.example:8080');
  });

  it("include the worker's own ports and the configured endpoints", () => {
    expect(listed({ workerPorts: [8081, 9090], never: [{ host: 'codec', port: 8234 }] })).toEqual(
      expect.arrayContaining(['127.0.0.1:8081', '127.0.0.1:9090', 'codec:8234']),
    );
  });

  it('cannot be derived from an invalid address', () => {
    expect(() => listed({ temporal: 'temporal' })).toThrow('"temporal" is not in the form HOST:PORT');
  });
});
