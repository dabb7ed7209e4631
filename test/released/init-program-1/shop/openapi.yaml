openapi: 3.1.0
info: { title: shop, version: '1' }
components:
  securitySchemes:
    bearer: { type: http, scheme: bearer }
  requestBodies:
    account:
      content:
        application/json:
          schema:
            type: object
            required: [email, password]
            properties: { email: { type: string, format: email }, password: { type: string } }
paths:
  /register:
    post: { requestBody: { $ref: '#/components/requestBodies/account' } }
  /login:
    post: { requestBody: { $ref: '#/components/requestBodies/account' } }
  /orders:
    post:
      operationId: createOrder
      security: [bearer: []]
      requestBody:
        content:
          application/json:
            schema: { type: object, required: [title], properties: { title: { type: string } } }
  /orders/{id}/pay:
    post:
      operationId: payOrder
      security: [bearer: []]
      parameters: [{ name: id, in: path, required: true, schema: { type: integer } }]
