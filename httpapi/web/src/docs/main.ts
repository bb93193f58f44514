// The API reference: Swagger UI, showing the node's own OpenAPI document.
import viewer from 'swagger-ui-dist/swagger-ui-bundle.js?url';
import 'swagger-ui-dist/swagger-ui.css';
import { credentials } from '../data/credentials';
import './docs.css';

declare function SwaggerUIBundle(options: object): void;

/** The part of an Immutable.js map that is used here. */
interface OperationsByTag {
  keys(): Iterable<string>;
  filter(keep: (operations: unknown, tag: string) => boolean): OperationsByTag;
}

interface System {
  React: { createElement(component: unknown, props: object): unknown };
  specSelectors: { taggedOperations(): OperationsByTag };
}

/**
 * Of a list with 150 rows or more, the viewer renders only the rows on the screen, so the browser's search misses the
 * other rows. No option turns that off. This plugin gives each tag a list of its own, which is short enough.
 */
function listPerTag(List: unknown, { React }: System) {
  return (props: System) => {
    const all = props.specSelectors.taggedOperations();
    return [...all.keys()].map((key) => {
      const specSelectors = { ...props.specSelectors, taggedOperations: () => all.filter((_, tag) => tag === key) };
      return React.createElement(List, { ...props, key, specSelectors });
    });
  };
}

// The viewer is already bundled, so it is loaded as it is.
const script = document.createElement('script');
script.src = viewer;
script.onload = () =>
  SwaggerUIBundle({
    dom_id: '#root',
    url: new URL('openapi.json', location.href).href,
    filter: true,
    plugins: [{ wrapComponents: { operations: listPerTag } }],
    deepLinking: true,
    displayOperationId: true,
    tryItOutEnabled: true,
    requestInterceptor: (request: { headers: object }) => {
      request.headers = { ...credentials(), ...request.headers };
      return request;
    },
    validatorUrl: null, // the default is a third party's
  });
document.title = 'Cairn API';
document.head.append(script);
