/** Schema parts that several Terraform CRDs share. */
import { z } from 'zod';
import { generatedSchema } from './generated.js';

/** Stages at which tasks are called (T10.1). */
export const TASK_STAGES = ['pre_plan', 'post_plan', 'pre_apply', 'post_apply'] as const;

/** Whether a task that does not pass blocks the run. */
export const ENFORCEMENT_LEVELS = ['advisory', 'mandatory'] as const;

/** The events that notification targets can subscribe to (T11.1). */
export const EVENTS = [
  'task_created',
  'task_planning',
  'task_planned',
  'approval_required',
  'approval_timeout',
  'task_applying',
  'task_completed',
  'task_failed',
  'task_cancelled',
  'drift_detected',
  'attention_required',
] as const;

/** The events that are used when none are listed. */
export const DEFAULT_EVENTS = ['task_completed', 'task_failed'] as const;

/** The name of an object. */
export const objectName = (text: string) =>
  z
    .string()
    .regex(/^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$/, 'must be a valid name: lowercase letters, digits, - and .')
    .max(253)
    .describe(text);

/** One key of a Secret or ConfigMap in the namespace of the object. */
export const keyReference = (text: string) =>
  z
    .object({
      name: objectName('Name of the object, in the same namespace.'),
      key: z.string().min(1).max(253).describe('Key within the object.'),
    })
    .describe(text);

export const httpUrl = (text: string) =>
  z
    .string()
    .regex(/^https?:\/\/[^\s/@]+(\/\S*)?$/, 'must be an http or https URL without user and password')
    .max(2048)
    .describe(text);

export const variableSchema = z
  .object({
    key: z.string().min(1).max(253).describe('Name of the variable.'),
    value: z
      .string()
      .max(65_536)
      .optional()
      .describe('Value of the variable. Mutually exclusive with valueFrom.'),
    valueFrom: z
      .object({
        secretKeyRef: keyReference('A key of a Secret; its value is always treated as sensitive.').optional(),
        configMapKeyRef: keyReference('A key of a ConfigMap.').optional(),
      })
      .optional()
      .describe("Source of the value, read with the workspace's service account when a run starts."),
    variableType: z
      .enum(['terraform', 'environment'])
      .optional()
      .describe('terraform (default) for an input variable, or environment for an environment variable.'),
    valueFormat: z
      .enum(['string', 'hcl', 'auto'])
      .optional()
      .describe(
        "string (default); hcl for an HCL expression; or auto, which like the engine's -var option reads HCL unless the variable's declared type is primitive. hcl and auto are valid only for terraform variables.",
      ),
    sensitive: z.boolean().optional().describe('Whether to redact the value in logs (default false).'),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: 'has(self.value) != has(self.valueFrom)',
        message: 'a variable must set exactly one of value and valueFrom',
      },
      {
        rule: '!has(self.valueFrom) || has(self.valueFrom.secretKeyRef) != has(self.valueFrom.configMapKeyRef)',
        message: 'valueFrom must set exactly one of secretKeyRef and configMapKeyRef',
      },
      {
        rule: "!has(self.valueFormat) || self.valueFormat != 'hcl' || !has(self.variableType) || self.variableType == 'terraform'",
        message: 'valueFormat hcl is only for terraform variables: environment variables are plain text',
      },
      {
        rule: "!has(self.valueFormat) || self.valueFormat != 'auto' || (has(self.value) && !(has(self.sensitive) && self.sensitive) && (!has(self.variableType) || self.variableType == 'terraform'))",
        message:
          "valueFormat auto is only for terraform variables with a value that is not sensitive, because it appears in the engine's command line; use hcl or string",
      },
    ],
  })
  .describe('A variable, with its value or the source of its value.');
export type VariableSpec = z.infer<typeof variableSchema>;

export const filesSchema = z
  .record(z.string(), z.string().max(262_144))
  .meta({ maxProperties: 1000 })
  .describe('File contents by path, such as main.tf. At most 256 KiB in total.');

/** Where the configuration comes from (T1.2a). */
export const configurationSchema = z
  .object({
    files: filesSchema.optional(),
    configMapRef: z
      .object({ name: objectName('Name of the ConfigMap, in the same namespace.') })
      .optional()
      .describe(
        'A ConfigMap whose keys are file names. Keys cannot contain paths, so all files are in one directory.',
      ),
    git: z
      .object({
        url: z
          .string()
          .regex(
            /^(https:\/\/[^\s/@]+\/|ssh:\/\/(\w[\w.+-]*@)?[A-Za-z0-9[][^\s/@]*\/|\w[\w.+-]*@[A-Za-z0-9][A-Za-z0-9.-]*:)\S+$/,
            'must be an https URL without user and password, or an SSH URL such as git@example.com:team/infra.git',
          )
          .max(2048)
          .describe('HTTPS or SSH URL of the repository.'),
        ref: z
          .string()
          .regex(/^[^\s~^:?*[\\-][^\s~^:?*[\\]*$/, 'must be a branch, a tag or a commit')
          .max(255)
          .describe(
            'Branch, tag or commit. It is resolved to a commit when a run starts. A branch wins over a tag of the same name; write refs/tags/NAME for the tag.',
          ),
        credentialsSecretRef: z
          .object({ name: objectName('Name of the Secret, in the same namespace.') })
          .optional()
          .describe(
            'A Secret with the keys username and password for HTTPS, or ssh-privatekey and known_hosts for SSH. Modules on the same host also use it.',
          ),
      })
      .optional()
      .describe('A git repository.'),
    archive: z
      .object({
        url: httpUrl('URL of a gzip-compressed tar archive.'),
        sha256: z
          .string()
          .regex(/^[0-9a-f]{64}$/, 'must be a SHA-256 digest: 64 lowercase hexadecimal digits')
          .describe('SHA-256 digest that the archive must match.'),
      })
      .optional()
      .describe('An archive to download.'),
    generated: generatedSchema.optional(),
  })
  .meta({
    'x-kubernetes-validations': [
      {
        rule: '[has(self.files), has(self.configMapRef), has(self.git), has(self.archive), has(self.generated)].filter(x, x).size() == 1',
        message: 'exactly one of files, configMapRef, git, archive and generated must be set',
      },
    ],
  })
  .describe('Source of the configuration. Set exactly one field.');
export type ConfigurationSpec = z.infer<typeof configurationSchema>;
