import { Body, ConflictException, Controller, Get, Param, ParseIntPipe, Post } from '@nestjs/common';
import { ApiProperty } from '@nestjs/swagger';
import { IsInt, Min } from 'class-validator';
import { DataSource, MoreThanOrEqual } from 'typeorm';
import { Order, Product } from './entities';

class NewOrder {
  @ApiProperty()
  @IsInt()
  @Min(1)
  count!: number;
}

@Controller('products')
export class ProductsController {
  constructor(private readonly database: DataSource) {}

  @Get()
  list(): Promise<Product[]> {
    return this.database.manager.find(Product);
  }

  @Post(':id/orders')
  order(@Param('id', ParseIntPipe) id: number, @Body() { count }: NewOrder): Promise<Order> {
    return this.database.transaction(async (manager) => {
      const { affected } = await manager.decrement(Product, { id, stock: MoreThanOrEqual(count) }, 'stock', count);
      if (affected === 0) throw new ConflictException('sold out');
      return manager.save(manager.create(Order, { product: id, count }));
    });
  }
}
