/**
 * Configurations that use only the built-in provider, so they need no network. They record their progress in files
 * under `$SCRATCH`.
 */

/** A resource that records when its creation starts and finishes, and optionally sleeps in between. */
export const recordingResource = (
  name: string,
  options: { seconds?: number; after?: string; then?: string } = {},
): string => {
  const { seconds = 0, after, then } = options;
  const steps = [
    `echo ${name} >> $SCRATCH/created`,
    ...(seconds === 0 ? [] : [`sleep ${seconds}`]),
    `echo ${name} >> $SCRATCH/done`,
    ...(then === undefined ? [] : [then]),
  ];
  return `
resource "terraform_data" "${name}" {
  ${after === undefined ? '' : `depends_on = [terraform_data.${after}]`}
  provisioner "local-exec" {
    command = ${JSON.stringify(steps.join('; '))}
  }
}
`;
};

/** Two resources: `first` is created immediately, and `slow` takes `seconds`. */
export const fastAndSlowResources = (seconds: number): string =>
  recordingResource('first') + recordingResource('slow', { seconds, after: 'first' });
