/** The clusters of `drover up --sites`, which are also the names of their contexts. */
export const SITE_NAMES = ['site-a', 'site-b'] as const;
