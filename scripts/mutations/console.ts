import type { Mutation } from './mutation.js';

export const CONSOLE_MUTATIONS: readonly Mutation[] = [
  {
    name: 'console-allow-list',
    breaks: 'the console reads the kinds of any API group',
    edits: [
      {
        file: 'components/console/server/cluster/kinds.ts',
        from: 'if (isTaskFlow && !flowGroups.includes(group)) return [];',
        to: "if (isTaskFlow && flowGroups.includes('')) return [];",
      },
    ],
    guards: [{ kind: 'servers', files: ['test/console/server.test.ts'], titled: 'allow-list' }],
  },
  {
    name: 'console-origin',
    breaks: 'the console accepts a write from another site',
    edits: [
      { file: 'components/console/server/guards.ts', from: 'headers.origin === url.origin && ', to: '' },
    ],
    guards: [{ kind: 'servers', files: ['test/console/server.test.ts'], titled: 'browser guards' }],
  },
  {
    name: 'console-escaping',
    breaks: 'the console renders a message as HTML',
    edits: [
      {
        file: 'components/console/web/ui/text.tsx',
        from: '{withLocalTimes(isWhole ? text : excerpt)}',
        to: '<span dangerouslySetInnerHTML={{ __html: isWhole ? text : excerpt }} />',
      },
    ],
    guards: [{ kind: 'servers', files: ['test/console/pages.test.ts'], titled: 'as text' }],
  },
];
