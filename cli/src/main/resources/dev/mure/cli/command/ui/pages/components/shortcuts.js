// Keyboard shortcuts and their footer. Single-key shortcuts can be disabled, because speech input triggers them by accident.
import { html, useLayoutEffect, useState } from '../preact.js';
import { goBack } from '../routes.js';

const LETTERS_OFF_KEY = 'mure.letters-off';

const rows = () => [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('[data-row]'))];

/** @param {number} offset */
function moveFocus(offset) {
  const elements = rows();
  const index = elements.indexOf(/** @type {HTMLElement} */ (document.activeElement));
  elements[index < 0 ? 0 : index + offset]?.focus();
}

/** @param {{query: string, onClear: () => void, onSubmit: () => void}} props */
export function KeyboardShortcuts({ query, onClear, onSubmit }) {
  const [lettersEnabled, setLettersEnabled] = useState(!localStorage.getItem(LETTERS_OFF_KEY));
  useLayoutEffect(() => {
    /** @param {HTMLElement} target @returns {Record<string, () => void>} */
    function handlersFor(target) {
      const leaveSearch = () => {
        onClear();
        document.querySelector('main')?.focus();
      };
      if (target.id === 'find') {
        return { Escape: leaveSearch, ArrowDown: () => moveFocus(1), Enter: onSubmit };
      }
      if (target.closest('input:not([type=checkbox]), textarea') || document.querySelector('dialog[open]')) return {};
      return {
        Escape: query ? leaveSearch : goBack,
        // Outside a row, the arrow keys scroll.
        ...('row' in target.dataset && { ArrowDown: () => moveFocus(1), ArrowUp: () => moveFocus(-1) }),
        ...(lettersEnabled && { '/': () => document.getElementById('find')?.focus(), j: () => moveFocus(1), k: () => moveFocus(-1) }),
      };
    }
    /** @param {KeyboardEvent} event */
    function onKeyDown(event) {
      const handler = event.target instanceof HTMLElement && handlersFor(event.target)[event.key];
      if (!handler || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      handler();
    }
    document.addEventListener('keydown', onKeyDown);
    return () => document.removeEventListener('keydown', onKeyDown);
  }, [lettersEnabled, query]);
  const toggle = () => {
    if (lettersEnabled) localStorage.setItem(LETTERS_OFF_KEY, 'yes');
    else localStorage.removeItem(LETTERS_OFF_KEY);
    setLettersEnabled(!lettersEnabled);
  };
  return html`
    <footer class="wide">
      <label><input type="checkbox" checked=${lettersEnabled} onChange=${toggle} />Single-key shortcuts</label>
      ${lettersEnabled && html`<span><kbd>/</kbd> search</span><span><kbd>j</kbd> <kbd>k</kbd> next / previous row</span>`}
      <span><kbd>Enter</kbd> open</span><span><kbd>Esc</kbd> back</span>
    </footer>`;
}
