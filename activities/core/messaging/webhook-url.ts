const MIN_SECRET_LENGTH = 8;

/** Lists the parts of a webhook URL that may be credentials. They are in its path and query; the host may be shown. */
export const listWebhookSecrets = ({ pathname, search, searchParams }: URL): string[] => [
  pathname + search,
  ...[...pathname.split('/'), ...searchParams.values()].filter((part) => part.length >= MIN_SECRET_LENGTH),
];
