/**
 * Walks all commands. A verb or flag that several of them have needs a definition here, and each use must fit it: its
 * help must match the pattern, and a flag must be declared in the same way.
 */
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { formatCommandPath, READING_VERBS } from './core/suggestions.js';
import { createTestCli } from './testing/command-line.js';

const VERBS: Record<string, RegExp> = {
  get: /^list /,
  describe: /^show the details/,
  explain: /^explain why/,
  watch: /^follow the progress/,
  logs: /^print the (timeline|engine logs) of a run/,
  key: /^print .*public keys/,
  preflight: /dry run|without changing anything/,
  run: /^(execute|start) an? |and apply/,
  failover: /^(move|start) (an|one) application/,
  cancel: /^(cancel|stop) (a|the) /,
  approve: /^approve /,
  reject: /^reject /,
  pause: /^pause |^start no further work/,
  resume: /^resume a paused/,
  retry: /^retry /,
  skip: /^skip |as done and continue/,
  // Ends a wait that only a user can end.
  resolve: /as settled|the step that is waiting/,
  // Gives up a cleanup.
  abandon: /without cleaning up|stop waiting for a lost/,
  rollback: /roll.*back/,
  unlock: /^unlock |^remove a state lock/,
  import: /^(import|migrate) .* from /,
  test: /^check that/,
};

/** The declaration without its short form, and the pattern of its help. `<*>` stands for any value. */
const FLAGS: Record<string, RegExp> = {
  '--accept <reason:subject>': /^accept one risk/,
  '--accept-loss': /^continue .*(without the claims|the last copy)/,
  '--account <[namespace/]name>': /ServiceAccount to authenticate as/,
  '--action <name>': /\baction\b.*position|position of the action/,
  '--all-namespaces': /all namespaces/,
  '--approver <user>': /approver/,
  '--approver-group <group>': /like --approver/,
  '--cluster': /read .* from the cluster/,
  '--destroy': /destroy all resources/,
  '--digest <digits>': /only if the plan has this digest/,
  '--dry-run': /chang\w+ (anything|nothing)/,
  '--file <*>': /to (validate|upload)|in this file/,
  '--follow': /^stream /,
  '--force': /even if|although|abort a rollback/,
  '--from <*>': /source|older|former/,
  '--id <id>': /only/,
  '--keep': /^(keep|leave) /,
  '--key <*>': /public/,
  '--log-level <level>': /diagnostic log/,
  '--name <name>': /^name of the (new )?(execution|run|migration)/,
  '--no-watch': /without watching/,
  '--off': /^remove /,
  '--output <format>': /output format|one JSON object per line/,
  '--param <name=value>': /param/i,
  '--placement <name>': /this Placement/,
  '--port <*>': /port/,
  '--preempt': /Emergency.*take the plan from/,
  '--raw': /unformatted|without quotes/,
  '--read-secrets': /list the Secrets/,
  '--reason <text>': /reason|^why |^how you know|^what you found/,
  '--refresh-only': /only the state/,
  '--repeat <action>': /run this .*action/,
  '--replace <address>': /force replacement/,
  '--replace-lineage': /another lineage/,
  '--run-mode <mode>': /run mode|type of run/,
  '--selector <labels>': /by label/,
  '--server <url>': /address of (drover-server|the API server)/,
  '--server-ca <file>': /verify drover-server/,
  '--service-account <name>': /^ServiceAccount /,
  '--skip <action>': /^do not (run|undo) this action/,
  '--stage <name>': /(this|its) stage/,
  '--stage-timeout <duration>': /for each stage/,
  '--strict': /exit with code 1 (on warnings|if anything remains|if data is missing)/,
  '--no-strict': /^with --watch: exit with code 0/,
  '--system-namespace <name>': /Drover is installed/,
  '--target <address>': /limit the run to this resource/,
  '--timeout <duration>': /^stop watching after/,
  '--to <*>': /target|newer|(back|move) to|directory/,
  '--token-file <file>': /containing a token/,
  '--until <state>': /to wait for/,
  '--until-end': /^keep watching/,
  '--var <key=value>': /set a variable/,
  '--wait': /for the result/,
  '--watch': /^watch the progress$/,
  '--workspace <name>': /of this workspace/,
  '--yes': /skip the confirmation/,
};

const SHORT_FLAGS: Record<string, string> = {
  '-A': '--all-namespaces',
  '-f': '--file',
  '-l': '--selector',
  '-n': '--namespace',
  '-o': '--output',
  '-p': '--param',
  '-w': '--watch',
  '-y': '--yes',
};

/** Other words for a defined verb or flag. No command may use them. */
const SYNONYMS = [
  'list',
  'ls',
  '--comment',
  '--description',
  '--message',
  '--label',
  '--format',
  '--deadline',
];

/** Uses with a second meaning, which scripts depend on. Do not add to this list. */
const KEPT_FOR_COMPATIBILITY = [
  'drover check clusternet --timeout',
  'drover logs -f',
  'drover placement test',
  'drover report get',
  'drover sim oceanbase --cluster',
  'drover tf get -w',
  'drover tf logs -f',
  'drover tf resources -w',
  'drover tf state pull --file',
  'drover tf triggers --off',
  'drover uninstall --timeout',
  'drover up --placement',
  'drover upgrade --keep',
];

const listCommands = (command: Command): Command[] => [command, ...command.commands.flatMap(listCommands)];

interface Use {
  word: string;
  place: string;
  fits: boolean;
}

function listUses(command: Command): Use[] {
  const path = formatCommandPath(command);
  const verb = command.name();
  const summary = command.summary() || command.description();
  const flags = command.options
    .filter(({ hidden }) => !hidden)
    .flatMap(({ flags: declared, long = '', short, description }) => {
      const declaration = declared.replace(/^-\w, /, '');
      const pattern = FLAGS[declaration] ?? FLAGS[declaration.replace(/<.*>/, '<*>')];
      return [
        { word: long, place: `${path} ${long}`, fits: pattern?.test(description) === true },
        ...(short === undefined
          ? []
          : [{ word: short, place: `${path} ${short}`, fits: SHORT_FLAGS[short] === long }]),
      ];
    });
  return [{ word: verb, place: path, fits: VERBS[verb]?.test(summary) === true }, ...flags];
}

function findDeviations(program: Command): string[] {
  const uses = listCommands(program).flatMap(listUses);
  const isShared = (word: string): boolean => uses.filter((use) => use.word === word).length > 1;
  return uses
    .filter(({ word, fits }) => SYNONYMS.includes(word) || (!fits && isShared(word)))
    .map(({ place }) => place)
    .sort();
}

describe('the vocabulary of the CLI', () => {
  const commands = listCommands(createTestCli().program);
  const has = (command: Command, flag: string): boolean => command.options.some(({ long }) => long === flag);
  const lacking = (flag: string, among: Command[]): string[] =>
    among.filter((command) => !has(command, flag)).map(formatCommandPath);
  const groups = commands.filter((command) =>
    /^drover (tf|placement|migration|flow)$/.test(formatCommandPath(command)),
  );

  it('gives each verb and flag one meaning, apart from the released exceptions [O12.11]', () => {
    expect(commands.length).toBeGreaterThan(100);
    expect(findDeviations(createTestCli().program)).toEqual(KEPT_FOR_COMPATIBILITY);
  });

  it('notices a second meaning, another value, another short form, a synonym and a missing definition [O12.11]', () => {
    const { program } = createTestCli();
    program
      .command('new')
      .command('cancel')
      .description('delete all runs')
      .option('--watch', 'reload when a file changes')
      .option('--timeout <seconds>', 'stop watching after this long')
      .option('-y, --yaml', 'print YAML')
      .option('--comment <text>', 'reason to record')
      .option('--rerun', 'start over');
    expect(findDeviations(program).filter((place) => !KEPT_FOR_COMPATIBILITY.includes(place))).toEqual([
      'drover new cancel',
      ...['--comment', '--rerun', '--timeout', '--watch', '-y'].map((flag) => `drover new cancel ${flag}`),
      'drover run --rerun',
    ]);
  });

  it('has the same reading commands in every group [O12.1]', () => {
    expect(groups).toHaveLength(4);
    for (const group of [commands[0]!, ...groups]) {
      const found = ['get', 'describe', 'explain', 'watch'].flatMap((verb) =>
        group.commands.filter((each) => each.name() === verb),
      );
      expect(found).toHaveLength(4);
      for (const flag of ['--all-namespaces', '--selector', '--output'])
        expect(lacking(flag, found)).toEqual([]);
    }
  });

  it('lets every watch time out [O12.4]', () => {
    expect(
      lacking(
        '--timeout',
        commands.filter((each) => has(each, '--watch') || each.name() === 'watch'),
      ),
    ).toEqual([]);
  });

  it('has --yes, --reason and --watch on the commands of the groups that start or steer work [O12.5]', () => {
    const managesSetup = /^drover (tf (adopt|env|import|test|triggers|state)|migration agents)$/;
    const changing = groups
      .flatMap((group) => group.commands)
      .filter(
        (command) => !READING_VERBS.has(command.name()) && !managesSetup.test(formatCommandPath(command)),
      );
    expect([...lacking('--yes', changing), ...lacking('--reason', changing)]).toEqual([]);
    // These start nothing that has an end.
    expect(lacking('--watch', changing)).toEqual(
      ['tf lock', 'tf unlock', 'tf resolve', 'tf release-variables', 'flow pause', 'flow protect'].map(
        (path) => `drover ${path}`,
      ),
    );
  });

  it('counts no command as reading that asks for confirmation [O12.6]', () => {
    expect(
      commands.filter((each) => READING_VERBS.has(each.name()) && has(each, '--yes')).map(formatCommandPath),
    ).toEqual([]);
  });
});
