/** The parts of a browser that jsdom lacks, and a record of what a page has asked the browser to do. */

import { Blob, File } from 'node:buffer';
import { vi } from 'vitest';

export const browser = {
  /** The addresses to which the page has left, such as an identity provider's. A reload adds the page's own. */
  loads: [] as string[],
  /** The files that the page has offered for saving. */
  downloads: [] as { name: string; blob: globalThis.Blob }[],
  /** The questions that the page has asked with confirm(), and the user's answer to them. */
  questions: [] as string[],
  confirms: true,
  /** The media queries that match, such as "(prefers-reduced-motion: reduce)". */
  media: new Set<string>(),
};

/** jsdom has no layout, so there is nothing to observe. */
class IdleObserver {
  observe() {}
  unobserve() {}
  disconnect() {}
}

function ignore() {}

/** Gives a test a browser that has done nothing yet. vi.unstubAllGlobals removes it. */
export function stubBrowser(): void {
  Object.assign(browser, { loads: [], downloads: [], questions: [], confirms: true, media: new Set() });
  localStorage.clear();
  sessionStorage.clear();
  history.replaceState(null, '', '/');

  vi.stubGlobal('confirm', (question: string) => (browser.questions.push(question), browser.confirms));
  stubLayout();
  stubStyles();
  stubDialogs();
  stubFocus();
  stubLabels();
  stubFiles();
  stubLocation();
}

function stubLayout() {
  vi.stubGlobal('ResizeObserver', IdleObserver);
  vi.stubGlobal('IntersectionObserver', IdleObserver);
  vi.stubGlobal('scrollTo', ignore);
  // A module may keep the result for all tests of a file, so `matches` is read anew each time.
  vi.stubGlobal('matchMedia', (query: string) =>
    Object.defineProperty(new EventTarget(), 'matches', { get: () => browser.media.has(query) }),
  );
  Object.assign(Element.prototype, { scrollIntoView: ignore, scrollTo: ignore, animate: () => ({ cancel: ignore }) });
  Object.assign(HTMLCanvasElement.prototype, { getContext: () => null });
}

const computeStyle = globalThis.getComputedStyle;
const styles = new Map<string, CSSStyleDeclaration>();

/**
 * Queries by role and axe-core ask for the style of most elements, and after each change of the page jsdom would match
 * its whole style sheet against each of them again. Tests load no CSS, so elements that look alike can share a style.
 */
function stubStyles() {
  vi.stubGlobal('getComputedStyle', (element: Element) => {
    const attributes = ['type', 'hidden', 'open', 'style'].map((name) => element.getAttribute(name));
    const key = JSON.stringify([element.localName, attributes]);
    if (!styles.has(key)) styles.set(key, styleOf(element));
    return styles.get(key);
  });
}

/** The properties by which queries and axe-core decide whether an element is shown. Computing all would take seconds. */
const VISIBILITY = ['display', 'visibility', 'content-visibility'];

/** Returns a fixed copy of an element's own style. A computed style is live, and empty outside the document. */
function styleOf(element: Element): CSSStyleDeclaration {
  const { style } = document.createElement('div');
  style.cssText = element.getAttribute('style') ?? '';

  const clone = document.documentElement.appendChild(element.cloneNode() as Element);
  const computed = computeStyle(clone);
  for (const name of VISIBILITY) style.setProperty(name, computed.getPropertyValue(name));
  clone.remove();
  return style;
}

/** Unlike a browser's, this modal dialog leaves the page behind it active, and ignores Escape. */
function stubDialogs() {
  HTMLDialogElement.prototype.showModal = function () {
    this.open = true;
  };
  HTMLDialogElement.prototype.close = function () {
    if (!this.open) return;
    this.open = false;
    setImmediate(() => this.dispatchEvent(new Event('close')));
  };
}

/** jsdom ignores `inert`. In the editor's preview, that attribute keeps a heading from taking the focus of a field. */
function stubFocus() {
  const { focus } = HTMLElement.prototype;
  vi.spyOn(HTMLElement.prototype, 'focus').mockImplementation(function (this: HTMLElement) {
    if (!this.closest('[inert]')) focus.call(this);
  });
}

/**
 * To find the labels of a control, jsdom walks the page once for each label on it. A query by label or by role does
 * that for every control, which takes seconds in a large form.
 */
function stubLabels() {
  function get(this: HTMLElement) {
    const labels = [...document.querySelectorAll('label')];
    return labels.filter((label) =>
      label.htmlFor ? label.htmlFor === this.id : label.contains(this) && label.control === this,
    );
  }
  for (const control of [HTMLButtonElement, HTMLInputElement, HTMLSelectElement, HTMLTextAreaElement]) {
    Object.defineProperty(control.prototype, 'labels', { get });
  }
}

function stubFiles() {
  // The Blob of jsdom can be neither read as text nor sent.
  vi.stubGlobal('Blob', Blob);
  vi.stubGlobal('File', File);

  const blobs = new Map<string, globalThis.Blob>();
  URL.revokeObjectURL = ignore;
  URL.createObjectURL = (blob) => {
    const url = `blob:${location.origin}/${blobs.size}`;
    blobs.set(url, blob as globalThis.Blob);
    return url;
  };
  HTMLAnchorElement.prototype.click = function () {
    const blob = blobs.get(this.href);
    if (blob && this.download) browser.downloads.push({ name: this.download, blob });
    else HTMLElement.prototype.click.call(this);
  };
}

/** jsdom cannot load another page, and its location cannot be changed, so a proxy takes the place of it. */
function stubLocation() {
  const real = document.location;
  const load = (url: string | URL) => void browser.loads.push(new URL(url, real.href).href);
  const methods = { assign: load, replace: load, reload: () => load(real.href) };
  const proxy = new Proxy(methods, {
    get: (_, name) => Reflect.get(methods, name) ?? Reflect.get(real, name),
    set: (_, name, value) => Reflect.set(real, name, value),
  });
  vi.stubGlobal('location', proxy);
}
