/** The boxes with which a user accepts risks, in Chromium. */
import { expect, it, onTestFinished } from 'vitest';
import { sampleExecution } from '../../api/plan/testing/sample-runs.js';
import { button, confirmButton, see, useBrowser } from './support/browser.js';
import { serveSampleConsole } from './support/sample-api.js';
import { createSamples, pathOf } from './support/samples.js';

const openPage = useBrowser();
const unaccepted = ['DeletesData:shop/data-db-0', 'DeletesObject:Namespace/shop'];

it.each([
  [
    'en-GB',
    'Accept and run again',
    /data-db-0 Drover may delete a bound claim/,
    { phase: 'Failed', reason: 'Refused' },
    {},
  ],
  [
    'zh-CN',
    '再次回滚',
    /data-db-0 Drover 可以删除已绑定的 PVC/,
    { phase: 'Succeeded' },
    { operationType: 'Revert', revertExecutionRef: 'first' },
  ],
])('sends only the ticked risks in %s [S16.10]', async (locale, label, meaning, status, spec) => {
  const execution = sampleExecution({ ...status, unaccepted }, spec);
  const site = await serveSampleConsole([createSamples().plan, execution]);
  onTestFinished(() => site.close());
  const page = await openPage({ locale });
  await page.goto(site.link(pathOf(execution)));
  await button(page, label).click();
  await see(page, meaning, 'dialog');
  expect(await confirmButton(page).isDisabled()).toBe(true);
  await page.getByLabel(unaccepted[0]).check();
  await confirmButton(page).click();
  await expect
    .poll(() => site.writes().map(({ body }) => JSON.parse(body) as object))
    .toMatchObject([{ spec: { accept: [unaccepted[0]] } }]);
});
