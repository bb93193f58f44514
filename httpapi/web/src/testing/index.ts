/** What component tests import. See "Component tests" in httpapi/systemtest/README.md. */

export { fireEvent, screen, within } from '@testing-library/preact/pure';
export { expectAccessible } from './accessibility';
export { browser } from './browser';
export { advance, at, DAY, HOUR, MINUTE, SECOND, settle, START } from './clock';
export { dialog, fill, render, rows, textOf, user } from './page';
export { example, held, json, networkError, problem, server, type Reply, type Route, type Sent } from './server';
