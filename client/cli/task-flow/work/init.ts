/** `drover init --operator`: a small project that builds and runs an operator. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot } from '../../../../runtime/package-root.js';
import { packageVersion } from '../../../../runtime/package-version.js';
import { type CommandContext, quoteShellWord } from '../../core/context.js';
import { EXIT } from '../../core/exit-codes.js';
import { printWrittenFiles } from '../../core/print-written-files.js';
import { writeNewFiles } from '../../core/write-new-files.js';

/** Drover is no dependency yet: it comes from a tarball, and its name in a registry would be another package. */
const PACKAGE = {
  name: 'bundle-operator',
  private: true,
  type: 'module',
  scripts: {
    build: 'tsc && drover generate operator dist/operator.js --to manifests',
    start: `TEMPORAL_ADDRESS=$(node -p "require('./.drover/endpoints.json').temporal") node dist/main.js --kubeconfig .drover/kubeconfig --webhook-port 9443 --webhook-url https://127.0.0.1:9443`,
  },
  devDependencies: { '@types/node': '^20.19.0', typescript: '^7.0.2' },
};

const TSCONFIG = {
  compilerOptions: {
    target: 'es2023',
    module: 'nodenext',
    types: ['node'],
    strict: true,
    skipLibCheck: true,
    rootDir: '.',
    outDir: 'dist',
  },
  include: ['*.ts'],
};

const formatJson = (value: object): string => `${JSON.stringify(value, undefined, 2)}\n`;

/** A file without `content` is copied from `examples/bundle-operator`. */
const FILES: readonly { file: string; purpose: string; content?: string }[] = [
  { file: 'operator.ts', purpose: 'the kind Bundle, its tasks and its flow' },
  { file: 'main.ts', purpose: 'the program that runs the operator' },
  { file: 'bundle.yaml', purpose: 'a Bundle to try' },
  { file: 'package.json', purpose: 'the scripts "build" and "start"', content: formatJson(PACKAGE) },
  { file: 'tsconfig.json', purpose: 'compiler settings', content: formatJson(TSCONFIG) },
];

/** Writes the project into a directory and prints the commands that run it. */
export async function initOperator(context: CommandContext, dir: string): Promise<number> {
  const files = new Map<string, string>();
  for (const { file, content } of FILES)
    files.set(
      file,
      content ?? (await readFile(join(packageRoot(), 'examples', 'bundle-operator', file), 'utf8')),
    );
  await writeNewFiles(dir, files);
  printWrittenFiles(context, dir, FILES);
  const { out } = context.terminal;
  out("Next, with the path of Drover's tarball in place of TARBALL:");
  for (const command of listNextCommands(dir)) out(`  ${command}`);
  return EXIT.ok;
}

/** They use the project's own copy of Drover and its own local environment, whatever ran `init`. */
const listNextCommands = (dir: string): string[] => [
  ...(dir === '.' ? [] : [`cd ${quoteShellWord(dir)}`]),
  `npm install TARBALL    # drover-${packageVersion()}.tgz`,
  'npm run build',
  'npx drover up',
  'npx drover kubectl apply -f manifests/crds.yaml',
  'npm start              # keeps running; continue in a second terminal',
  'npx drover kubectl apply -f bundle.yaml',
  'npx drover flow watch bundle/shop',
];
