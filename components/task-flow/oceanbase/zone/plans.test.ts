import { expect, it } from 'vitest';
import { planScaleDown } from './plans.js';

it.each([{ status: 'recover observer' }, { status: 'running', obStatus: 'INACTIVE' }])(
  'removes an old server with %j before a healthy one [F7.4]',
  async (down) => {
    const servers = [down, { status: 'running', obStatus: 'ACTIVE' }].map((status, index) => ({
      metadata: {
        name: `s${index}`,
        uid: `s${index}`,
        creationTimestamp: new Date(index * 1000).toISOString(),
      },
      status,
    }));
    const plan = await planScaleDown({
      spec: { topology: { replica: 1 } },
      children: () => Promise.resolve(servers),
    });
    expect(plan.delete).toMatchObject([{ name: 's0' }]);
  },
);
