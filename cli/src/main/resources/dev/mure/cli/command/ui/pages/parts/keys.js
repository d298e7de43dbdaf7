// The keyboard, and the line that tells of it. Single letters have a switch: speech input types them by accident.
import { html, useLayoutEffect, useState } from '../preact.js';
import { goBack } from '../routes.js';

const LETTERS_OFF = 'mure.letters-off';

const rows = () => [.../** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll('[data-row]'))];

/** @param {number} by */
function move(by) {
  const all = rows();
  const at = all.indexOf(/** @type {HTMLElement} */ (document.activeElement));
  all[at < 0 ? 0 : at + by]?.focus();
}

/** @param {{sought: string, clear: () => void}} props */
export function Keys({ sought, clear }) {
  const [letters, setLetters] = useState(!localStorage.getItem(LETTERS_OFF));
  useLayoutEffect(() => {
    /** @param {HTMLElement} target @returns {Record<string, () => void>} */
    function keysAt(target) {
      const leave = () => {
        clear();
        document.querySelector('main')?.focus();
      };
      if (target.id === 'find') {
        return { Escape: leave, ArrowDown: () => move(1), Enter: () => sought && rows()[0]?.click() };
      }
      if (target.closest('input:not([type=checkbox]), textarea') || document.querySelector('dialog[open]')) return {};
      return {
        Escape: sought ? leave : goBack,
        // Elsewhere the arrows scroll.
        ...('row' in target.dataset && { ArrowDown: () => move(1), ArrowUp: () => move(-1) }),
        ...(letters && { '/': () => document.getElementById('find')?.focus(), j: () => move(1), k: () => move(-1) }),
      };
    }
    /** @param {KeyboardEvent} event */
    function pressed(event) {
      const act = event.target instanceof HTMLElement && keysAt(event.target)[event.key];
      if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      act();
    }
    document.addEventListener('keydown', pressed);
    return () => document.removeEventListener('keydown', pressed);
  }, [letters, sought]);
  const toggle = () => {
    if (letters) localStorage.setItem(LETTERS_OFF, 'yes');
    else localStorage.removeItem(LETTERS_OFF);
    setLetters(!letters);
  };
  return html`
    <footer class="wide">
      <label><input type="checkbox" checked=${letters} onChange=${toggle} />Single keys</label>
      ${letters && html`<span><kbd>/</kbd> finds</span><span><kbd>j</kbd> <kbd>k</kbd> go through rows</span>`}
      <span><kbd>Enter</kbd> opens</span><span><kbd>Esc</kbd> goes back</span>
    </footer>`;
}
