/** The fields that `http.auth` and `target.auth` have in common (S13). */
import { z } from 'zod';

const audience = z.string().min(1).max(1024);

export const oauth2Schema = z.object({
  tokenUrl: z.string().min(1).max(8192).describe('URL of the token endpoint.'),
  scopes: z.array(z.string().min(1).max(1024)).max(64).optional().describe('Scopes to request.'),
  audience: audience.optional().describe('The audience parameter of the token request.'),
  params: z
    .record(z.string(), z.string())
    .optional()
    .describe('Further parameters of the token request, such as resource. Not for secrets.'),
  clientAssertion: z
    .object({
      clientId: z.string().min(1).max(1024).describe('ID of the client.'),
      tokenAudience: audience
        .optional()
        .describe('Audience of the ServiceAccount token (default api://AzureADTokenExchange).'),
    })
    .optional()
    .describe("Authenticates the client with a token of the plan's ServiceAccount, as for Microsoft Entra."),
  tokenExchange: z
    .object({
      tokenAudience: audience
        .optional()
        .describe('Audience of the ServiceAccount token (default: the value of audience).'),
    })
    .optional()
    .describe("Exchanges a token of the plan's ServiceAccount (RFC 8693), as for Google Cloud."),
});
export type OAuth2 = z.infer<typeof oauth2Schema>;

export const awsRoleSchema = z.object({
  region: z.string().min(1).max(253).describe('Region to sign for, such as us-east-1.'),
  roleArn: z
    .string()
    .min(1)
    .max(2048)
    .describe("IAM role to assume with a token of the plan's ServiceAccount."),
  tokenAudience: z
    .string()
    .min(1)
    .max(1024)
    .optional()
    .describe('Audience of that token (default sts.amazonaws.com).'),
  stsUrl: z
    .string()
    .min(1)
    .max(8192)
    .optional()
    .describe('STS endpoint for roleArn (default https://sts.REGION.amazonaws.com).'),
});
export type AwsRole = z.infer<typeof awsRoleSchema>;

export const targetAuthSchema = z
  .object({
    eks: awsRoleSchema
      .extend({ clusterName: z.string().min(1).max(253).describe('Name of the cluster in EKS.') })
      .optional()
      .describe('An IAM role, for Amazon EKS.'),
    oauth2: oauth2Schema
      .optional()
      .describe('An access token: set tokenExchange for GKE, or clientAssertion for AKS.'),
  })
  .describe("Authenticates with the cloud identity of the plan's ServiceAccount. Set exactly one field.");
export type TargetAuth = z.infer<typeof targetAuthSchema>;
