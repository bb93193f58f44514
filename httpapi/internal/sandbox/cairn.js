// The messages between an interactive clue and the player app, as a module. See docs/develop/interactive.md.

const pending = new Map();
const listeners = new Set();
// A reply to an earlier document in this frame must not match a request of this one.
let lastId = Math.floor(Math.random() * 2 ** 48);
let updates = Promise.resolve();

function request(type, fields) {
  return new Promise((resolve, reject) => {
    const id = ++lastId;
    parent.postMessage({ type, id, ...fields }, '*');
    pending.set(id, { resolve, reject });
  });
}

addEventListener('message', ({ source, data }) => {
  if (source !== parent) return;
  if (data?.type === 'cairn:state') listeners.forEach((listener) => listener(data.state));
  if (data?.type !== 'cairn:reply') return;
  const caller = pending.get(data.id);
  pending.delete(data.id);
  if (data.error) caller?.reject(Object.assign(new Error(data.error.message), { code: data.error.code }));
  else caller?.resolve(data.result);
});

/** Resolves to { language, solved }. */
export const getContext = () => request('cairn:getContext');

/** Submits an answer to this clue. Resolves to { verdict, reply }. */
export const guess = (answer) => request('cairn:guess', { answer });

/** Resolves to { state, version }. At first they are null and 0. */
export const getState = () => request('cairn:getState');

/** Replaces the state if it still has that version. Otherwise it rejects with the code "conflict". */
export const setState = (state, version) => request('cairn:setState', { state, version });

/** Replaces the state by change(state), and calls change again if a teammate was faster. Resolves to the state. */
export function update(change) {
  const result = updates.then(async () => {
    for (let attempt = 1; ; attempt++) {
      const { state, version } = await getState();
      try {
        return (await setState(change(state), version)).state;
      } catch (error) {
        if (error.code !== 'conflict' || attempt === 20) throw error;
      }
    }
  });
  updates = result.catch(() => {});
  return result;
}

/** Calls the listener with the state, and again after each change. Returns a function that stops that. */
export function onState(listener) {
  listeners.add(listener);
  getState().then(({ state }) => listeners.has(listener) && listener(state));
  return () => listeners.delete(listener);
}

/** Makes the frame as high as the page's content, from now on. */
export function fitHeight() {
  const root = document.documentElement;
  new ResizeObserver(() => request('cairn:resize', { height: root.getBoundingClientRect().height })).observe(root);
}
