// The API reference: Swagger UI, showing the node's own OpenAPI document.
import viewer from 'swagger-ui-dist/swagger-ui-bundle.js?url';
import 'swagger-ui-dist/swagger-ui.css';
import { credentials } from '../data/credentials';
import './docs.css';

declare function SwaggerUIBundle(options: object): void;

// The viewer is already bundled, so it is loaded as it is.
const script = document.createElement('script');
script.src = viewer;
script.onload = () =>
  SwaggerUIBundle({
    dom_id: '#root',
    url: new URL('openapi.json', location.href).href,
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
