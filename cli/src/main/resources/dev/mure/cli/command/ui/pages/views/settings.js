// The service page's sidebar: the configuration and the variables.
/** @import * as v1 from 'mure/v1' */
import { call, STALE } from '../cluster/api.js';
import { useQuery } from '../cluster/hooks.js';
import { DetailList, Masked, Section } from '../components/panels.js';
import {
  enumLabel,
  formatLabels,
  formatNumber,
  formatPort,
  formatResources,
  formatUpdatePolicy,
  isStackLabel,
  joinNonEmpty,
  shortDigest,
} from '../format.js';
import { html } from '../preact.js';
import { describeCommand, describeFailureAction, describeHealthCheck, variablesOf } from '../settings.js';

/** @param {{container?: v1.ContainerSpecJson}} props */
export function Variables({ container = {} }) {
  const variables = variablesOf(container);
  if (!variables.length) return null;
  return html`
    <${Section} title="Variables" note=${formatNumber(variables.length)}>
      <ul class="sheet variables">
        ${variables.map(([name, value]) => html`<li key=${name}>${name}=<${Masked} name=${name} value=${value} /></li>`)}
      </ul>
    <//>`;
}

/** @param {{spec?: v1.ServiceSpecJson, summary: v1.ServiceSummaryJson}} props */
export function Settings({ spec = {}, summary }) {
  const { container = {}, resources, placement, networks: attached } = spec.task ?? {};
  const knownNetworks = useQuery((signal) => attached && call('ListNetworks', STALE, signal), [JSON.stringify(attached)]).data?.networks;
  const networks = attached?.map(({ target }) => knownNetworks?.find((view) => view.network?.id === target)?.network?.name ?? target);
  const stack = useQuery(
    (signal) => (summary.stack ? call('ListStacks', { names: [summary.stack], ...STALE }, signal) : undefined),
    [summary.stack, summary.revision],
  ).data?.stacks?.[0];
  // A stack from a Docker client has no deployment, so nothing rolls it back.
  const failureAction =
    (stack || !summary.stack) &&
    describeFailureAction(spec.update?.failureAction ?? 'FAILURE_ACTION_UNSPECIFIED', Boolean(stack?.startedAt));
  const ports = [...(summary.ports ?? []).map(formatPort), ...(summary.hostPorts ?? []).map((port) => `${formatPort(port)}, on its nodes`)];
  const command = describeCommand(container);
  const { check, note } = describeHealthCheck(container.health);
  const details = [
    ['Image', html`<code>${joinNonEmpty([container.image, shortDigest(container.pushedImage)], ' ')}</code>`],
    ['Command', html`${command.note}${command.line && html`<code class="verbatim">${command.line}</code>`}`],
    ['Health check', html`${check && html`<code class="verbatim">${check}</code>`}${note}`],
    ['Ports', ports.join('\n')],
    ['Networks', networks?.join(', ') ?? 'none'],
    ['Reservations', formatResources(resources?.reservations)],
    ['Limits', formatResources(resources?.limits)],
    ['Placement', joinNonEmpty([summary.global && 'each node', ...(placement?.constraints ?? [])], '\n')],
    ['Mounts', container.mounts?.map((mount) => `${mount.source ?? enumLabel(mount.type)} at ${mount.target}`).join('\n')],
    ['Secrets', container.secrets?.map((secret) => secret.secretName).join(', ')],
    ['Configs', container.configs?.map((config) => config.configName).join(', ')],
    ['Updates', spec.update && formatUpdatePolicy(spec.update).replaceAll(' · ', '\n')],
    ['If an update fails', failureAction],
    ['Labels', formatLabels(spec.labels?.filter(({ key }) => !isStackLabel(key)))],
  ];
  return html`<${Section} title="Configuration"><${DetailList} details=${details} sheet /><//>`;
}
