import { create, createFileRegistry } from '@bufbuild/protobuf';
import { FieldDescriptorProto_Type, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt';

const { INT32, STRING } = FieldDescriptorProto_Type;

/** In place of generated code. */
const file = create(FileDescriptorProtoSchema, {
  name: 'prices.proto',
  syntax: 'proto3',
  messageType: [
    { name: 'Product', field: [{ name: 'id', jsonName: 'id', number: 1, type: STRING }] },
    { name: 'Price', field: [{ name: 'cents', jsonName: 'cents', number: 1, type: INT32 }] },
  ],
  service: [{ name: 'Prices', method: [{ name: 'Quote', inputType: '.Product', outputType: '.Price' }] }],
});

export const Prices = createFileRegistry(file, () => undefined).getService('Prices');
