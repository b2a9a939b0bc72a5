/** Healthy commands with input, in containers whose `sh` is BusyBox, dash or bash. */
import { createHash } from 'node:crypto';
import { it } from 'vitest';
import { BUSYBOX_IMAGE } from '../../../support/real-node/images.js';
import { PRODUCTS_IMAGE } from '../../../support/real-node/products.js';
import { createPlan, listActions, site, startRun, waitForRun } from '../site.js';
import { createInputSecret, createName, startPod } from './runs.js';

const LARGE = `${'a line with \\, %s, é and a tab\t\n'.repeat(6000)}\n`;
const DIGEST = createHash('sha256').update(LARGE).digest('hex');

/** Each writes its input to FILE. */
const CLOSE_AN_OUTPUT = [
  ['sh', '-c', 'cat > FILE'],
  ['sh', '-c', 'exec > FILE; sleep 1; cat'],
  ['sh', '-c', 'exec 2>&1; sleep 1; cat > FILE'],
  ['sh', '-c', 'exec 2> /dev/null; sleep 1; cat > FILE'],
  ['sh', '-c', 'exec >&- 2>&-; sleep 1; cat > FILE'],
  ['env', 'sh', '-c', 'exec cat > FILE'],
  ['dd', 'bs=16', 'of=FILE'],
  ['cp', '/dev/stdin', 'FILE'],
  ['sh', '-c', 'exec 3<&0; (sleep 1; cat <&3 > FILE) &'],
];

/** The command, its input, and what it prints. */
const EVERYDAY: [string[], string, string][] = [
  [['cat'], 'a\\nb', 'a\\nb'],
  [['wc', '-c'], 'a\0b\n\n', '5'],
  [['head', '-c', '6'], LARGE, 'a line'],
  [['true'], LARGE, ''],
  [['sort'], 'b\na\n', 'a\nb'],
  [['grep', '-c', 'line'], LARGE, '6000'],
  [['sh'], 'echo ran', 'ran'],
  [['xargs', 'echo'], 'a\nb', 'a b'],
  [['timeout', '20', 'wc', '-l'], LARGE, '6001'],
  [['sh', '-c', 'trap "" TERM; kill -TERM 0 && wc -l'], LARGE, '6001'],
  [['awk', 'END { print ENVIRON["db.host"] }'], 'x', 'west'],
];

/** Programs that write in their own folder, or replace themselves. The first write below /bin copies up its parents. */
const BESIDE_THE_PROGRAM = [
  'cat > /bin/beside',
  'cat > "$0.log"',
  'mkdir "$0.d" && cat > "$0.d/in"',
  'chmod 700 "$0"; cat > /dev/null',
  'cp "$0" "$0.new" && mv "$0.new" "$0"; cat > /dev/null',
  'rm "$0"; cat > /dev/null',
];

export function testShells(): void {
  it.for([
    { shell: 'busybox', image: BUSYBOX_IMAGE, prepare: 'true' },
    { shell: 'dash', image: PRODUCTS_IMAGE, prepare: 'true' },
    { shell: 'bash', image: PRODUCTS_IMAGE, prepare: 'ln -sf bash /bin/sh' },
  ])('gives 26 commands their whole input through $shell', async ({ shell, image, prepare }, { expect }) => {
    await startPod(shell, { image, env: [{ name: 'db.host', value: 'west' }] });
    const inPod = (script: string) =>
      site.admin.shell(`kubectl exec -n plain ${shell} -- sh -ec "$SCRIPT"`, { env: { SCRIPT: script } });
    const programs = BESIDE_THE_PROGRAM.map(
      (code, n) => `printf '#!/bin/sh\\n%s\\n' '${code}; echo done' > /tmp/p${n}; chmod +x /tmp/p${n}`,
    );
    await inPod([prepare, ...programs].join('\n'));
    const cases = [
      ...BESIDE_THE_PROGRAM.map((_, n): (typeof EVERYDAY)[number] => [[`/tmp/p${n}`], 'x', 'done']),
      ...EVERYDAY,
      ...CLOSE_AN_OUTPUT.map((words, n): (typeof EVERYDAY)[number] => [
        words.map((word) => word.replace('FILE', `/tmp/out${n}`)),
        LARGE,
        '',
      ]),
    ];
    const [name, secret] = [createName(), `large-${shell}`];
    await createInputSecret(secret, LARGE);
    await createPlan(
      name,
      cases.map(([command, stdin], n) => ({
        name: `c${n}`,
        type: 'Exec',
        ...(stdin === LARGE && { secrets: { input: { secretKeyRef: { name: secret, key: 'input' } } } }),
        exec: {
          pod: { namespace: 'plain', name: shell },
          command,
          // A secret loses its last newline.
          stdin: stdin === LARGE ? '{{ .secrets.input }}\n' : stdin,
          failWhen: `stdout != ${JSON.stringify(cases[n][2])}`,
        },
      })),
    );
    await startRun(name);
    const status = await waitForRun(name);
    expect(
      listActions(status).filter(({ phase }) => phase === 'Succeeded'),
      status.message,
    ).toHaveLength(26);
    expect((await inPod('sha256sum /tmp/out*')).match(/^\w+/gm)).toEqual(CLOSE_AN_OUTPUT.map(() => DIGEST));
  });
}
