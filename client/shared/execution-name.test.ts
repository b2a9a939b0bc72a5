import { describe, expect, it } from 'vitest';
import { generateExecutionName } from './execution-name.js';

describe('names of new executions', () => {
  it('begin with the plan name and end with five random characters', () => {
    expect(generateExecutionName('web', 'Execute')).toMatch(/^web-[a-z0-9]{5}$/);
    expect(generateExecutionName('web', 'Revert')).toMatch(/^web-revert-[a-z0-9]{5}$/);
  });

  it('stay short and valid for a long plan name', () => {
    const name = generateExecutionName('a'.repeat(200), 'Revert');
    expect(name.length).toBeLessThanOrEqual(46);
    expect(name).toMatch(/^[a-z0-9-]+$/);
  });
});
