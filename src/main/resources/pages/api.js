/* global SwaggerUIBundle */
import { confirmChange } from './confirm.js';

SwaggerUIBundle({
  url: 'openapi.yml',
  domNode: document.getElementById('main'),
  validatorUrl: null,
  docExpansion: 'list',
  defaultModelsExpandDepth: 0,
  // A link of another site could otherwise put Execute under the next click of the user.
  deepLinking: false,
  tryItOutEnabled: false,
  requestInterceptor: (request) => {
    confirmChange(request.method);
    return request;
  },
});
