// Adds 1 to a balance, or posts a charge, with a stock configuration. The argument names the driver.
package main

import (
	"database/sql"
	"log"
	"net/http"
	"os"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
)

var sources = map[string]string{
	"pgx":   "postgres://shop:whatever@db/shop_development",
	"mysql": "shop:whatever@tcp(db)/shop_development",
}

func run(driver string) error {
	if driver == "http" {
		_, err := http.Post("https://api.example.com/charges", "text/plain", nil)
		return err
	}
	db, err := sql.Open(driver, sources[driver])
	if err == nil {
		_, err = db.Exec("UPDATE wallet SET balance = balance + 1")
	}
	return err
}

func main() {
	if err := run(os.Args[1]); err != nil {
		log.Fatal(err)
	}
}
