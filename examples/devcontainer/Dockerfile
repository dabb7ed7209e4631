FROM node:24
# Add your service's language and databases, such as python3-django or mariadb-server.
RUN apt-get update && apt-get install -y iproute2 postgresql redis-server
