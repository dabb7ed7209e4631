"""Logs in with Authlib, by discovery or at fixed endpoints."""
import os
from contextlib import closing

import psycopg2
from authlib.integrations.flask_client import OAuth
from flask import Flask, redirect, session, url_for

app = Flask(__name__)
app.secret_key = "made-up"
issuer = os.environ["OIDC_ISSUER"]
endpoints = {"server_metadata_url": issuer + "/.well-known/openid-configuration"}
if os.environ.get("FIXED_ENDPOINTS"):
    endpoints = {"issuer": issuer, "authorize_url": issuer + "/authorize", "access_token_url": issuer + "/oauth/token", "jwks_uri": issuer + "/jwks"}
options = {"scope": "openid email", "code_challenge_method": "S256"}
provider = OAuth(app).register("sso", client_id="seats", client_secret="made-up", client_kwargs=options, **endpoints)


@app.get("/")
def home():
    return "home"


@app.get("/login")
def login():
    return provider.authorize_redirect(url_for("callback", _external=True))


@app.get("/callback")
def callback():
    session["email"] = provider.authorize_access_token()["userinfo"]["email"]
    with closing(psycopg2.connect("")) as connection, connection, connection.cursor() as cursor:
        cursor.execute("INSERT INTO users VALUES (%s) ON CONFLICT DO NOTHING", [session["email"]])
    return redirect("/")


@app.post("/reserve")
def reserve():
    if "email" not in session:
        return {}, 401
    with closing(psycopg2.connect("")) as connection, connection, connection.cursor() as cursor:
        cursor.execute("SELECT 1 FROM users WHERE email = %s FOR UPDATE", [session["email"]])
        cursor.execute("SELECT 1 FROM seats WHERE seat = 14")
        if cursor.fetchone():
            return {}, 409
        cursor.execute("INSERT INTO seats (seat, holder) VALUES (14, %s)", [session["email"]])
    return {}


app.run(port=int(os.environ["PORT"]))
