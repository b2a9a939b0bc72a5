/** The `tls` and `auth` fields of an HTTP action (S8.9, S8.10). */
import { z } from 'zod';
import { error, formatFieldValue } from '../../core/schemas/fields.js';
import type { Problem } from '../../core/problem.js';
import type { Policy } from '../policy.js';
import { checkName } from '../validate/names.js';
import { checkUrl, checkUrlPolicy } from '../validate/requests.js';
import { isTemplated } from '../validate/sample.js';
import type { FieldPolicyResult } from './descriptor.js';

const secretRefSchema = (keys: string) =>
  z
    .object({ name: z.string().min(1).max(253).describe('Name of the Secret. May contain placeholders.') })
    .describe(`A Secret in the plan's namespace, with ${keys}.`);

export const httpTlsSchema = z
  .object({
    secretRef: secretRefSchema('any of ca.crt, tls.crt and tls.key').optional(),
    serverName: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe("Name that the server's certificate must have (default: the URL's host)."),
  })
  .describe('The CA to trust, and a client certificate.');

export const httpAuthSchema = z
  .object({
    basic: z
      .object({ secretRef: secretRefSchema('the keys username and password') })
      .optional()
      .describe('HTTP basic authentication.'),
    oauth2: z
      .object({
        tokenUrl: z.string().min(1).max(8192).describe('URL of the token endpoint.'),
        secretRef: secretRefSchema('the keys clientId and clientSecret'),
        scopes: z.array(z.string().min(1).max(1024)).max(64).optional().describe('Scopes to request.'),
      })
      .optional()
      .describe('A bearer token from the OAuth2 client credentials grant.'),
    awsSigV4: z
      .object({
        region: z.string().min(1).max(253).describe('Region to sign for, such as us-east-1.'),
        service: z.string().min(1).max(253).describe('Service to sign for, such as route53.'),
        secretRef: secretRefSchema('the keys accessKeyId, secretAccessKey and optionally sessionToken'),
      })
      .optional()
      .describe('AWS Signature Version 4.'),
  })
  .describe('How the request is authenticated. Set exactly one field.');

export type HttpTls = z.infer<typeof httpTlsSchema>;
export type HttpAuth = z.infer<typeof httpAuthSchema>;

interface Credentials {
  url: string;
  tls?: HttpTls | undefined;
  auth?: HttpAuth | undefined;
}

/** An AWS region or service name. Anything else could change the structure of the Authorization header. */
export const AWS_NAME = /^[a-z0-9][a-z0-9.-]*$/;

export function checkHttpTls({ url, tls }: Credentials, path: string): Problem[] {
  if (tls === undefined) return [];
  if (/^http:/i.test(url))
    return [error(path, 'InvalidField', 'is set, but the URL uses http; use https, or remove tls')];
  if (tls.secretRef === undefined && tls.serverName === undefined)
    return [error(path, 'InvalidField', 'is empty; set secretRef or serverName')];
  return [
    ...checkName(tls.secretRef?.name, `${path}.secretRef.name`, 'subdomain'),
    ...checkName(tls.serverName, `${path}.serverName`, 'subdomain'),
  ];
}

/** @param headers the names of the action's own headers */
export function checkHttpAuth({ auth }: Credentials, headers: readonly string[], path: string): Problem[] {
  if (auth === undefined) return [];
  const methods = Object.entries(auth).flatMap(([name, method]) => (method ? [{ name, method }] : []));
  const [chosen] = methods;
  if (chosen === undefined || methods.length > 1) {
    const found = methods.map(({ name }) => name).join(' and ') || 'no method';
    return [error(path, 'InvalidField', `has ${found}; set exactly one of basic, oauth2 and awsSigV4`)];
  }
  const where = `${path}.${chosen.name}`;
  const problems = checkName(chosen.method.secretRef.name, `${where}.secretRef.name`, 'subdomain');
  if (headers.some((name) => name.toLowerCase() === 'authorization'))
    problems.push(error(path, 'InvalidField', 'is set together with an Authorization header; keep one'));
  if (auth.oauth2 !== undefined) problems.push(...checkUrl(auth.oauth2.tokenUrl, `${where}.tokenUrl`));
  for (const field of ['region', 'service'] as const) {
    const value = auth.awsSigV4?.[field];
    if (value === undefined || isTemplated(value) || AWS_NAME.test(value)) continue;
    const message = `is ${formatFieldValue(value)}; must have only lowercase letters, digits, "." and "-"`;
    problems.push(error(`${where}.${field}`, 'InvalidField', message));
  }
  return problems;
}

/** Checks the token endpoint and the expected server name against policy, if they are statically known. */
export function checkCredentialPolicy({ url, tls, auth }: Credentials, policy: Policy): FieldPolicyResult[] {
  const results = checkUrlPolicy(auth?.oauth2?.tokenUrl, policy, 'http.auth.oauth2.tokenUrl');
  if (tls?.serverName === undefined || !URL.canParse(url)) return results;
  const named = `https://${tls.serverName}:${new URL(url).port || 443}`;
  return [...results, ...checkUrlPolicy(named, policy, 'http.tls.serverName')];
}
