// A rollout's stages by share of requests, and the verdict on its new revision.
/** @import * as v1 from 'mure/v1' */
import { html } from '../preact.js';

/**
 * The summary of any other outcome names the outcome itself.
 * @type {Partial<Record<v1.TrafficVerdict_OutcomeJson, {label: string, severity: string}>>}
 */
const OUTCOMES = {
  PASSED: { label: 'Passed', severity: 'passed' },
  ERRORS: { label: 'Too many errors', severity: 'broken' },
  SLOW: { label: 'Too slow', severity: 'waits' },
};

/** @param {{verdict?: v1.TrafficVerdictJson}} props */
export function Verdict({ verdict }) {
  if (!verdict) return null;
  const { label, severity = '' } = OUTCOMES[verdict.outcome ?? 'OUTCOME_UNSPECIFIED'] ?? { label: 'Verdict' };
  return html`<p class="problem verdict ${severity}"><b>${label}:</b> ${verdict.summary}</p>`;
}

/** @param {{rollout: v1.RolloutJson}} props */
export function ShareStages({ rollout: { policy, passedShares = 0, shareSinceClockMillis, promoted } }) {
  if (!policy?.shares) return null;
  const percents = [...policy.shares.map((share) => share.percent), 100];
  const current = promoted ? percents.length - 1 : passedShares;
  /** @param {number} index */
  function stateOf(index) {
    if (index < current) return index < passedShares ? 'passed' : 'skipped';
    if (index > current) return 'ahead';
    return shareSinceClockMillis || index === percents.length - 1 ? 'current' : 'next';
  }
  return html`
    <div class="shares">
      <span class="muted">Share of requests</span>
      <ol class="waves">
        ${percents.map((percent, index) => html`<li class=${stateOf(index)}><b>${percent}%</b> ${stateOf(index)}</li>`)}
      </ol>
    </div>`;
}
