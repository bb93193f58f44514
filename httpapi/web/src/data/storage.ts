/** The pages' IndexedDB database. */

import { openDB, unwrap, wrap, type IDBPDatabase } from 'idb';

/** Some versions of Safari never answer a request to open a database. */
const OPEN_TIMEOUT = 3000;

let connection: Promise<IDBPDatabase> | undefined;

/**
 * Makes a connection abort its transactions when the user leaves the page. WebKit keeps those of a page in the
 * back/forward cache open, and they would block the next page. If the user returns, withDatabase repeats them.
 */
function abortingOnLeave(db: IDBPDatabase): IDBPDatabase {
  const native = unwrap(db);
  native.transaction = (...options) => {
    const tx = IDBDatabase.prototype.transaction.apply(native, options);

    // An abort rejects the requests, and also the transaction's `done`. A read awaits only its request, so that second
    // rejection would be an uncaught error. A write that awaits `done` still gets it.
    wrap(tx).done.catch(() => {});

    const abort = () => {
      try {
        tx.abort();
      } catch {
        // It is already committing.
      }
    };
    globalThis.addEventListener?.('pagehide', abort);
    for (const end of ['complete', 'abort']) {
      tx.addEventListener(end, () => globalThis.removeEventListener?.('pagehide', abort));
    }
    return tx;
  };
  return db;
}

function open(): Promise<IDBPDatabase> {
  return new Promise((resolve, reject) => {
    setTimeout(reject, OPEN_TIMEOUT, new Error('IndexedDB did not open'));
    const opening = openDB('cairn', 1, {
      upgrade(db) {
        db.createObjectStore('state');
        db.createObjectStore('photos');
        db.createObjectStore('outbox', { keyPath: 'key' }).createIndex('owner', 'owner');
      },
      // A newer build in another tab needs to upgrade the schema.
      blocking: () => void opening.then((db) => db.close()),
    });
    opening.then(abortingOnLeave).then(resolve, reject);
  });
}

/**
 * Runs an operation that is safe to repeat. It rejects if storage is unavailable or full. iOS closes the connections of
 * pages in the background, so after a failure it tries once more on a new connection.
 */
export async function withDatabase<T>(operation: (db: IDBPDatabase) => Promise<T>): Promise<T> {
  const db = await (connection ??= open());
  try {
    return await operation(db);
  } catch {
    db.close();
    return operation(await (connection = open()));
  }
}
