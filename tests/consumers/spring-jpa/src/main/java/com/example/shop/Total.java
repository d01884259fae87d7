package com.example.shop;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** Has no table, and only carries the result of a native query. Any other query for it aborts a transaction of PostgreSQL. */
@Entity
class Total {
    @Id
    private long id;
}
