/** `job.script`, the short form of a Job template (S11.7). */
import { z } from 'zod';
import { GROUP } from '../../core/group.js';
import type { Problem } from '../../core/problem.js';
import { PRESERVE } from '../../core/schema.js';
import { jobPodFields } from '../../core/schemas/pod-fields.js';
import { childPath, error, formatFieldValue } from '../../core/schemas/fields.js';
import { findPlaceholders } from '../template/placeholders.js';
import { removeEscapes } from '../template/near-miss.js';
import type { RenderScope } from '../template/render-scope.js';
import { renderString, renderValue } from '../template/render.js';
import { checkName } from '../validate/names.js';
import { buildScriptCommand } from './script-interpreter.js';
import { withPipefail } from './script-pipefail.js';

const amounts = (description: string) => z.looseObject({}).optional().meta(PRESERVE).describe(description);
const id = (description: string) =>
  z
    .int()
    .min(0)
    .max(2 ** 31 - 1)
    .optional()
    .describe(description);

/** The strings in these fields may contain placeholders. */
const scriptPodFields = {
  resources: z
    .object({ requests: amounts('Resource requests.'), limits: amounts('Resource limits.') })
    .optional()
    .describe('Compute resources of the container.'),
  ...jobPodFields,
  affinity: z.looseObject({}).optional().meta(PRESERVE).describe('Affinity of the pod.'),
  priorityClassName: z.string().min(1).max(1024).optional().describe('PriorityClass of the pod.'),
  imagePullSecrets: z
    .array(z.object({ name: z.string().min(1).max(1024).describe('Name of the Secret.') }))
    .max(16)
    .optional()
    .describe("Secrets in the Job's namespace with which the image is pulled."),
  runAsUser: id("User of the script (default 65534, or on OpenShift one from the namespace's range)."),
  runAsGroup: id('Group of the script (default 65534 with that user).'),
} as const;

export const jobScriptSchema = z
  .object({
    image: z.string().min(1).max(1024).describe('Image of the container. May contain placeholders.'),
    source: z
      .string()
      .min(1)
      .max(65_536)
      .describe('The script. It cannot contain placeholders; pass values in env.'),
    command: z
      .array(z.string().max(4096))
      .min(1)
      .max(64)
      .optional()
      .describe(
        "The interpreter, which gets the script's path as its last argument (default: that of the #! line, or sh; a shell gets -eu, and pipefail if it has that).",
      ),
    env: z
      .record(z.string(), z.string())
      .optional()
      .describe('Environment variables. Values may contain placeholders and secrets.'),
    serviceAccountName: z
      .string()
      .min(1)
      .max(1024)
      .optional()
      .describe('ServiceAccount of the pod (default: no token is mounted).'),
    ...scriptPodFields,
  })
  .describe(
    'A script to run once, instead of template. Unless it runs as root, its pod passes Pod Security restricted.',
  );
export type JobScript = z.infer<typeof jobScriptSchema>;

const SOURCE_ANNOTATION = `${GROUP}/script`;
/** Most images have a passwd entry for this user, without which ssh does not start. */
const DEFAULT_USER = { runAsUser: 65_534, runAsGroup: 65_534 };

export type ScriptUser = Pick<JobScript, 'runAsUser' | 'runAsGroup'>;

/** The copy of a script's secrets lasts as long as its Job. */
const SECRET_TTL_SECONDS = 3600;

/** The kubelet would replace `$(NAME)` in a command or a variable. */
const withoutExpansion = (text: string): string => text.replaceAll('$', () => '$$');

/**
 * @param options.secret the Secret that has the variables with secret values, and their names
 * @param options.lacksPipefail for the work of an earlier release
 * @param options.user applies if the script names none
 * @throws RenderError
 */
export function buildScriptTemplate(
  script: JobScript,
  scope: RenderScope,
  {
    secret,
    user = DEFAULT_USER,
    lacksPipefail = false,
    needsOwnShell,
  }: {
    secret?: { name: string; keys: readonly string[] };
    user?: ScriptUser | undefined;
    lacksPipefail?: boolean;
    needsOwnShell?: boolean;
  } = {},
): Record<string, unknown> {
  const { image, source, serviceAccountName, runAsUser, runAsGroup } = script;
  const { resources, labels, annotations, ...scheduling } = renderPodFields(script, scope);
  const env = Object.entries({ HOME: '/tmp', ...script.env }).map(([name, value]) =>
    secret?.keys.includes(name) === true
      ? { name, valueFrom: { secretKeyRef: { name: secret.name, key: name } } }
      : { name, value: withoutExpansion(renderString(value, scope)) },
  );
  const command = buildScriptCommand(script, { needsOwnShell });
  const container = {
    name: 'script',
    image: renderString(image, scope),
    command: (lacksPipefail ? command : withPipefail(script, command))
      .map(removeEscapes)
      .map(withoutExpansion),
    env,
    ...(resources !== undefined && { resources }),
    workingDir: '/tmp',
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'script', mountPath: '/drover', readOnly: true },
      { name: 'tmp', mountPath: '/tmp' },
    ],
  };
  const file = { path: 'script', fieldRef: { fieldPath: `metadata.annotations['${SOURCE_ANNOTATION}']` } };
  const pod = {
    restartPolicy: 'Never',
    ...(serviceAccountName === undefined
      ? { automountServiceAccountToken: false }
      : { serviceAccountName: renderString(serviceAccountName, scope) }),
    enableServiceLinks: false,
    ...scheduling,
    securityContext: {
      runAsNonRoot: runAsUser !== 0,
      ...(runAsUser === undefined ? user : { runAsUser }),
      ...(runAsGroup !== undefined && { runAsGroup }),
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    volumes: [
      { name: 'script', downwardAPI: { items: [file] } },
      { name: 'tmp', emptyDir: {} },
    ],
  };
  const metadata = {
    ...(labels && { labels }),
    annotations: { ...annotations, [SOURCE_ANNOTATION]: removeEscapes(source) },
  };
  return {
    metadata: { ...(labels && { labels }), ...(annotations && { annotations }) },
    spec: {
      backoffLimit: 0,
      ...((secret?.keys.length ?? 0) > 0 && { ttlSecondsAfterFinished: SECRET_TTL_SECONDS }),
      template: { metadata, spec: pod },
    },
  };
}

type PodFields = Pick<JobScript, Exclude<keyof typeof scriptPodFields, keyof ScriptUser>>;

function renderPodFields(
  { runAsUser: _, runAsGroup: __, ...script }: JobScript,
  scope: RenderScope,
): PodFields {
  const given = Object.entries(script).filter(([field]) => Object.hasOwn(scriptPodFields, field));
  return renderValue(Object.fromEntries(given), scope) as PodFields;
}

export function checkJobScript(
  { source, command = [], env = {}, serviceAccountName }: JobScript,
  path: string,
): Problem[] {
  const inCode = Object.entries({ source, command: command.join('\n') }).flatMap(([field, text]) => {
    const [found] = findPlaceholders(text).placeholders;
    return found === undefined
      ? []
      : error(
          `${path}.${field}`,
          'InvalidPlaceholder',
          `has ${found.text}, whose value would run as code; put it in env, and read that variable`,
        );
  });
  const names = Object.keys(env)
    .filter((name) => !/^[A-Za-z_]\w{0,252}$/.test(name))
    .map((name) =>
      error(
        childPath(`${path}.env`, name),
        'InvalidName',
        `has the name ${formatFieldValue(name)}; a variable has letters, digits and "_", and starts with no digit`,
      ),
    );
  return [...inCode, ...names, ...checkName(serviceAccountName, `${path}.serviceAccountName`, 'subdomain')];
}
