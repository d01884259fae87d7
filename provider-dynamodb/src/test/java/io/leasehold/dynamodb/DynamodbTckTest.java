package io.leasehold.dynamodb;

import io.leasehold.tck.LeaseProviderFixture;
import io.leasehold.tck.ParallelLeaseProviderTck;

class DynamodbTckTest extends ParallelLeaseProviderTck {

    @Override
    protected LeaseProviderFixture newFixture() {
        return new DynamoDbFixture();
    }
}
