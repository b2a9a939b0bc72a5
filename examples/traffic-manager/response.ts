/** An HTTP response. The body is sent as JSON. */
export interface JsonResponse {
  status: number;
  body: unknown;
  headers?: Record<string, string>;
}

export const ok = (body: unknown): JsonResponse => ({ status: 200, body });
export const badRequest = (error: string): JsonResponse => ({ status: 400, body: { error } });
export const notFound = (path: string): JsonResponse => ({
  status: 404,
  body: { error: `${path} not found` },
});
