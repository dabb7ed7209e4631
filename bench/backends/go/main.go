// Two withdrawals can both see enough money. FIXED=yes repeats the condition in the UPDATE.
package main

import (
	"database/sql"
	"log"
	"net/http"
	"os"

	_ "github.com/lib/pq"
)

func withdraw(db *sql.DB, cents int) (bool, error) {
	var balance int
	if err := db.QueryRow("SELECT cents FROM wallets WHERE id = $1", 1).Scan(&balance); err != nil || balance < cents {
		return false, err
	}
	update := "UPDATE wallets SET cents = cents - $2 WHERE id = $1"
	if os.Getenv("FIXED") == "yes" {
		update += " AND cents >= $2"
	}
	result, err := db.Exec(update, 1, cents)
	if err != nil {
		return false, err
	}
	count, err := result.RowsAffected()
	return count == 1, err
}

func main() {
	db, err := sql.Open("postgres", "postgres://bank:example@db:5432/bank?sslmode=disable")
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("/withdrawals", func(response http.ResponseWriter, _ *http.Request) {
		if paid, err := withdraw(db, 3000); err != nil {
			http.Error(response, err.Error(), http.StatusInternalServerError)
		} else if !paid {
			http.Error(response, "not enough money", http.StatusConflict)
		}
	})
	log.Fatal(http.ListenAndServe(":9000", nil))
}
