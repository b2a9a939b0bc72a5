import type { Client } from '@temporalio/client';

/** Returns the histories of a run's workflow and its stages as text, with all payloads decoded. */
export async function historyText(temporal: Client, workflowId: string): Promise<string> {
  const texts: string[] = [];
  for (let stage = -1; ; stage += 1) {
    const id = stage === -1 ? workflowId : `${workflowId}/s${stage}`;
    try {
      const { events } = await temporal.workflow.getHandle(id).fetchHistory();
      texts.push(decodePayloads(JSON.stringify(events)));
    } catch (error) {
      if (stage === -1) throw error;
      return texts.join('\n');
    }
  }
}

/** Decodes payload data, which is base64 in the JSON form of events. */
const decodePayloads = (json: string): string =>
  json.replaceAll(/"data":"([A-Za-z0-9+/=]*)"/g, (_, data: string) =>
    Buffer.from(data, 'base64').toString('utf8'),
  );
