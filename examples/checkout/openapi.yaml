openapi: 3.1.0
info:
  title: Checkout
  version: '1'
paths:
  /orders/{id}/checkout:
    post:
      operationId: checkout
      parameters:
        - { name: id, in: path, required: true, schema: { type: integer }, example: 1 }
      responses:
        '200': { description: The order is paid }
        '404': { description: There is no such order }
