// The API reference: Swagger UI, showing the node's own OpenAPI document.
import viewer from 'swagger-ui-dist/swagger-ui-bundle.js?url';
import 'swagger-ui-dist/swagger-ui.css';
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
    validatorUrl: null, // the default is a third party's
  });
document.title = 'Cairn API';
document.head.append(script);
