import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderPage } from '../../../../src/outputs/status-page/render.ts';

test('the headline names the services with the worst status', () => {
  const headlineOf = (...statuses) => {
    const monitors = statuses.map((status, index) => ({ id: `${index}`, name: `<${index}>`, status, uptime: 1, strip: 'u' }));
    return /class="headline \w+">(.*)<\/p>/.exec(renderPage({ title: '', at: 0, from: 0, isCurrent: true, monitors }))?.[1];
  };
  assert.equal(headlineOf('up', 'degraded', 'down'), 'Some services are down: &#60;2&#62;');
  assert.equal(headlineOf('up'), 'All services are operational');
});
