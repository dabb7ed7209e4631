FROM node:24
# Add your service's language and databases, such as python3-django or mariadb-server.
RUN apt-get update && apt-get install -y iproute2 postgresql redis-server
# The volume for the Linux builds of your packages takes this mode, and the user's id may change with the host.
RUN install -d -m 1777 /app/node_modules
