// Serves POST /NAME with the handler of that name.
package main

import (
	"database/sql"
	"errors"
	"log"
	"net/http"
	"os"
	"strings"

	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

type Item struct{ ID, Stock int }
type Booking struct{ ID, RoomID int }
type Member struct {
	ID   int
	Name string
}
type Tag struct{ Name string }

var errRefused = errors.New("refused")

func buy(reader, writer *gorm.DB) error {
	var item Item
	if err := reader.First(&item, 1).Error; err != nil {
		return err
	}
	return writer.Model(&item).Update("stock", item.Stock-1).Error
}

func book(tx *gorm.DB) error {
	var count int64
	if err := tx.Model(&Booking{}).Where("room_id = ?", 1).Count(&count).Error; err != nil {
		return err
	}
	if count >= 1 {
		return errRefused
	}
	return tx.Create(&Booking{RoomID: 1}).Error
}

func join(tx *gorm.DB) error {
	if tx.Find(&Member{}, "name = ?", "ann").RowsAffected > 0 {
		return errRefused
	}
	return tx.Create(&Member{Name: "ann"}).Error
}

func tag(reader, writer *gorm.DB) error {
	if reader.Find(&Tag{}, "name = ?", "new").RowsAffected > 0 {
		return nil
	}
	return writer.Create(&Tag{Name: "new"}).Error
}

func main() {
	db, err := gorm.Open(postgres.Open(os.Getenv("DATABASE_URL")))
	if err != nil {
		log.Fatal(err)
	}
	handlers := map[string]func() error{
		"buy": func() error { return buy(db, db) },
		"buy_lock": func() error {
			return db.Transaction(func(tx *gorm.DB) error { return buy(tx.Clauses(clause.Locking{Strength: "UPDATE"}), tx) })
		},
		"buy_compute": func() error { return db.Model(&Item{ID: 1}).Update("stock", gorm.Expr("stock - 1")).Error },
		"book":        func() error { return db.Transaction(book) },
		"book_isolation": func() error {
			for {
				err := db.Transaction(book, &sql.TxOptions{Isolation: sql.LevelSerializable})
				if err == nil || !strings.Contains(err.Error(), "40001") {
					return err
				}
			}
		},
		"join": func() error { return join(db) },
		"join_statement": func() error {
			return db.Transaction(func(tx *gorm.DB) error {
				tx.Exec("SELECT pg_advisory_xact_lock(hashtext('members'))")
				return join(tx)
			})
		},
		"tag":        func() error { return tag(db, db) },
		"tag_upsert": func() error { return tag(db, db.Clauses(clause.OnConflict{DoNothing: true})) },
	}
	http.HandleFunc("POST /{name}", func(w http.ResponseWriter, r *http.Request) {
		if err := handlers[r.PathValue("name")](); err == errRefused {
			w.WriteHeader(http.StatusConflict)
		} else if err != nil {
			w.WriteHeader(http.StatusInternalServerError)
		}
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Getenv("PORT"), nil))
}
