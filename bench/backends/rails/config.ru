# A uniqueness validation without an index lets two sign-ups take one name. FIXED=yes takes a lock on the name first.
require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'

class Forum < Rails::Application
  config.root = ENV.fetch('DATA_DIR')
  config.eager_load = false
  config.cache_classes = true
  config.secret_key_base = 'example'
  config.logger = Logger.new($stdout)
  routes.append { post '/members', to: 'members#create' }
end
Forum.initialize!

class Member < ActiveRecord::Base
  has_secure_token
  validates :name, uniqueness: true
end

class MembersController < ActionController::API
  def create
    member = Member.new(name: params.require(:name))
    Member.transaction do
      Member.connection.execute(Member.sanitize_sql(['SELECT pg_advisory_xact_lock(hashtext(?))', member.name])) if ENV['FIXED'] == 'yes'
      member.save
    end
    render json: member.persisted? ? member : member.errors, status: member.persisted? ? :created : :unprocessable_entity
  end
end

run Forum
