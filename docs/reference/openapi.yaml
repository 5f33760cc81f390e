openapi: 3.1.0
info:
  title: The API of kz ui
  version: '1'
  description: |
    The JSON API behind kz's web console. Where a kz command has `-o json`, the objects have the same keys.

    Integers are JSON numbers of up to 64 bits, so parse them without rounding.

    `x-permission` is the permission that an operation needs: public, view, read, produce or admin.

    Every change is a POST with `Content-Type: application/json`. With `?dry_run=true`, it is checked and previewed but not applied. To apply exactly what was previewed, send the same body with the members of the preview's `apply` laid over it. That request fails with the code conflict if what the plan was based on has changed.

    A request that reaches a record of more than 16 MiB fails with the code conflict and names its offset. The limit is lower with a complex regular expression.

    A stream is a GET that responds with server-sent events. `x-events` maps each event's name to the schema of its data. Close the connection to cancel the work.
servers: [{url: 'http://localhost:8080'}]
security: [{session: []}, {token: []}, {}]
paths:
  /api/session:
    get:
      summary: The caller and their permissions
      x-permission: public
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/login:
    post:
      summary: Log in and receive the session cookie
      x-permission: public
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user, password]
              additionalProperties: false
              properties: {user: {type: string}, password: {type: string}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/logout:
    post:
      summary: End the session and its streams
      x-permission: public
      requestBody:
        required: true
        content: {application/json: {schema: {type: object, additionalProperties: false, properties: {}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters:
    get:
      summary: The configured clusters; connects to none of them
      x-permission: view
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/ClusterEntry'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}:
    get:
      summary: Identity and counts; quick in a cluster of any size
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/status:
    get:
      summary: Health, with problems and advice
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Status'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/doctor:
    get:
      summary: The findings of kz doctor; takes a few seconds
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Finding'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/throughput:
    get:
      summary: Live throughput
      description: A sample about every second. The stream continues after a failure event.
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: topic, in: query, description: Only this topic., schema: {type: string}}
      responses:
        '200':
          description: Server-sent events.
          content:
            text/event-stream:
              schema: {type: string}
              x-events: {sample: {$ref: '#/components/schemas/Throughput'}, failure: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/throughput-history:
    get:
      summary: The throughput of about the last hour
      description: >-
        Oldest first. The first request for either history starts the sampling of both. A rate is null where it was not measured.
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: topic, in: query, description: Only this topic., schema: {type: string}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Rates'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/replicas:
    get:
      summary: Live replica placement, leaders and ISRs
      description: One event at once, and one after each change or recovery. The stream continues after a failure event.
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/internal'}
      - {name: topic, in: query, description: Only this topic., schema: {type: string}}
      - {name: limit, in: query, description: 'Partitions; default 500, at most 5000.', schema: {type: integer}}
      responses:
        '200':
          description: Server-sent events.
          content:
            text/event-stream:
              schema: {type: string}
              x-events: {replicas: {$ref: '#/components/schemas/Replicas'}, failure: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/brokers:
    get:
      summary: The brokers, including those that host replicas but are down
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Broker'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/log-dirs:
    get:
      summary: The log directories of all brokers
      description: A broker that does not respond has one row with an error and no log_dir.
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/LogDir'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/brokers/{broker}/config:
    get:
      summary: A broker's configuration
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/broker'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Config'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Change a broker's configuration
      x-permission: admin
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/broker'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/ConfigChange'}}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics:
    get:
      summary: List topics
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      - {$ref: '#/components/parameters/internal'}
      - {$ref: '#/components/parameters/details'}
      - {name: sort, in: query, schema: {enum: [name, partitions, replication_factor, under_replicated, size]}}
      - {name: descending, in: query, schema: {type: boolean}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Topic'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Create a topic
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [topic]
              additionalProperties: false
              properties:
                topic: {type: string}
                partitions: {type: integer, description: 'Default: the broker''s.'}
                replication_factor: {type: integer, description: 'Default: the broker''s.'}
                configs: {type: object, additionalProperties: {type: string}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/delete-topics:
    post:
      summary: Delete topics
      description: Topics that do not exist are skipped with a warning, unless none exists.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [topics]
              additionalProperties: false
              properties: {topics: {type: array, items: {type: string}}, basis: {$ref: '#/components/schemas/Basis'}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics/{topic}:
    get:
      summary: A topic with its partitions, offsets and sizes
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/topic'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/TopicDetail'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/topics/{topic}/config:
    get:
      summary: A topic's configuration
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/topic'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Config'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Change a topic's configuration
      x-permission: admin
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/ConfigChange'}}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics/{topic}/partitions:
    post:
      summary: Add partitions
      x-permission: admin
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [total]
              additionalProperties: false
              properties: {total: {type: integer, description: The new number of partitions.}, basis: {$ref: '#/components/schemas/Basis'}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics/{topic}/delete-records:
    post:
      summary: Delete the records before an offset
      x-permission: admin
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [offsets]
              additionalProperties: false
              properties:
                basis: {$ref: '#/components/schemas/Basis'}
                offsets:
                  type: array
                  items:
                    type: object
                    required: [partition, offset]
                    additionalProperties: false
                    properties: {partition: {type: integer}, offset: {type: integer, description: '-1: all records.'}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics/{topic}/groups:
    get:
      summary: The groups that read a topic, with their lag on it
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/topic'}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [group, state, members, lag, lag_estimated]
                  additionalProperties: false
                  properties:
                    group: {type: string}
                    state: {type: string}
                    members: {type: integer}
                    lag: {type: [integer, 'null']}
                    lag_estimated: {type: boolean, description: The lag is an upper bound.}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/topics/{topic}/records:
    get:
      summary: A page of records
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/partitions'}
      - {$ref: '#/components/parameters/isolation'}
      - {$ref: '#/components/parameters/q'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/value'}
      - {$ref: '#/components/parameters/header'}
      - {$ref: '#/components/parameters/match'}
      - {$ref: '#/components/parameters/ignore_case'}
      - {$ref: '#/components/parameters/where'}
      - {$ref: '#/components/parameters/decode'}
      - {$ref: '#/components/parameters/fields'}
      - {$ref: '#/components/parameters/order'}
      - {$ref: '#/components/parameters/from_offset'}
      - {$ref: '#/components/parameters/from_time'}
      - {$ref: '#/components/parameters/cursor'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/RecordPage'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Produce up to 100 records
      x-permission: produce
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [records]
              additionalProperties: false
              properties:
                records: {type: array, items: {$ref: '#/components/schemas/NewRecord'}}
                value_schema:
                  type: string
                  description: Reads each value as JSON and encodes it. One of latest (of the subject TOPIC-value), id:ID,
                    subject:NAME[@VERSION], file (that of --value-schema, without a schema id), and file@ID (the same with that id).
                value_message: {type: string, description: 'The Protobuf message. Default: the first.'}
                key_schema: {type: string}
                key_message: {type: string}
                targets:
                  type: array
                  description: From the `apply` of a preview of the same records, one for each. A request that is repeated with them stores no
                    record twice, unless its producer_id is -1.
                  items:
                    type: object
                    required: [partition, producer_id]
                    additionalProperties: false
                    properties: {partition: {type: integer}, producer_id: {type: integer}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/topics/{topic}/record:
    get:
      summary: One record
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {name: partition, in: query, required: true, schema: {type: integer}}
      - {name: offset, in: query, required: true, schema: {type: integer}}
      - {$ref: '#/components/parameters/decode'}
      - {$ref: '#/components/parameters/fields'}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Record'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/topics/{topic}/search:
    get:
      summary: Search a topic
      description: The first event has no records, and its cursor is the start. The stream ends after a done or a failure event.
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/partitions'}
      - {$ref: '#/components/parameters/isolation'}
      - {$ref: '#/components/parameters/q'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/value'}
      - {$ref: '#/components/parameters/header'}
      - {$ref: '#/components/parameters/match'}
      - {$ref: '#/components/parameters/ignore_case'}
      - {$ref: '#/components/parameters/where'}
      - {$ref: '#/components/parameters/decode'}
      - {$ref: '#/components/parameters/fields'}
      - {$ref: '#/components/parameters/order'}
      - {$ref: '#/components/parameters/from_offset'}
      - {$ref: '#/components/parameters/from_time'}
      - {$ref: '#/components/parameters/cursor'}
      - name: limit
        in: query
        description: 'Stop after this many matches. Default: 500, at most 10,000.'
        schema: {type: integer}
      responses:
        '200':
          description: Server-sent events.
          content:
            text/event-stream:
              schema: {type: string}
              x-events:
                records: {$ref: '#/components/schemas/RecordBatch'}
                done:
                  type: object
                  required: [complete, cursor, progress]
                  additionalProperties: false
                  properties:
                    complete: {type: boolean, description: 'false: the limit was reached.'}
                    cursor: {type: string}
                    progress: {$ref: '#/components/schemas/Progress'}
                failure: {$ref: '#/components/schemas/Error'}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/topics/{topic}/tail:
    get:
      summary: Follow new records
      description: The first event comes as soon as the start is fixed. The server reads no faster than the client. The stream ends after a failure
        event; resume it with the last cursor.
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/partitions'}
      - {$ref: '#/components/parameters/isolation'}
      - {$ref: '#/components/parameters/q'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/value'}
      - {$ref: '#/components/parameters/header'}
      - {$ref: '#/components/parameters/match'}
      - {$ref: '#/components/parameters/ignore_case'}
      - {$ref: '#/components/parameters/where'}
      - {$ref: '#/components/parameters/decode'}
      - {$ref: '#/components/parameters/fields'}
      - {$ref: '#/components/parameters/cursor'}
      responses:
        '200':
          description: Server-sent events.
          content:
            text/event-stream:
              schema: {type: string}
              x-events: {records: {$ref: '#/components/schemas/RecordBatch'}, failure: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/topics/{topic}/download:
    get:
      summary: Download the stored records, one Record per line
      description: The oldest record comes first. With order=newest, the file ends at from_offset or from_time instead of starting there.
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/topic'}
      - {$ref: '#/components/parameters/partitions'}
      - {$ref: '#/components/parameters/isolation'}
      - {$ref: '#/components/parameters/q'}
      - {$ref: '#/components/parameters/key'}
      - {$ref: '#/components/parameters/value'}
      - {$ref: '#/components/parameters/header'}
      - {$ref: '#/components/parameters/match'}
      - {$ref: '#/components/parameters/ignore_case'}
      - {$ref: '#/components/parameters/where'}
      - {$ref: '#/components/parameters/decode'}
      - {$ref: '#/components/parameters/order'}
      - {$ref: '#/components/parameters/from_offset'}
      - {$ref: '#/components/parameters/from_time'}
      - {$ref: '#/components/parameters/cursor'}
      - {name: check, in: query, description: 'Only check that the download can start, and return JSON.', schema: {type: boolean}}
      responses:
        '200':
          description: OK
          content: {application/jsonl: {schema: {type: string}}, application/json: {schema: {$ref: '#/components/schemas/Progress'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/subjects:
    get:
      summary: List the subjects of the Schema Registry or of the topic _schemas
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {type: string}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/subject:
    get:
      summary: One version of a subject
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: name, in: query, required: true, schema: {type: string}}
      - {name: version, in: query, description: 'Default: the latest.', schema: {type: integer}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Subject'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/groups:
    get:
      summary: List groups
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      - {$ref: '#/components/parameters/details'}
      - {name: sort, in: query, schema: {enum: [name, lag]}}
      - {name: descending, in: query, schema: {type: boolean}}
      - name: state
        in: query
        description: Only groups in this state, such as Stable.
        schema: {type: string}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Group'}}
                  incomplete: {type: boolean, description: 'A partition of __consumer_offsets is offline, so its groups are missing.'}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/group:
    get:
      summary: A group with its members and lag
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: group, in: query, required: true, schema: {type: string}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/GroupDetail'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/lag-history:
    get:
      summary: The lag of a consumer group in about the last hour
      description: Oldest first. The lag is null where it was not measured.
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: group, in: query, required: true, schema: {type: string}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [time_ms, lag]
                  additionalProperties: false
                  properties: {time_ms: {type: integer}, lag: {type: [number, 'null']}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/reset-offsets:
    post:
      summary: Reset the offsets of a group without members
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [group, to]
              additionalProperties: false
              properties:
                group: {type: string}
                to: {enum: [earliest, latest, offset, timestamp, shift]}
                value: {type: integer, description: 'The offset, the time in milliseconds since the epoch, or the shift.'}
                topic: {type: string, description: 'Default: all topics with a committed offset.'}
                partitions: {type: array, items: {type: integer}, description: 'Of topic. Default: all.'}
                offsets:
                  type: array
                  description: The offsets of a preview. They are committed instead of computing them again.
                  items:
                    type: object
                    required: [topic, partition, offset]
                    additionalProperties: false
                    properties: {topic: {type: string}, partition: {type: integer}, offset: {type: integer}}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/delete-offsets:
    post:
      summary: Delete a group's offsets for one topic
      description: Fails while a member of the group subscribes to the topic.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [group, topic]
              additionalProperties: false
              properties: {group: {type: string}, topic: {type: string}, basis: {$ref: '#/components/schemas/Basis'}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/delete-groups:
    post:
      summary: Delete groups without members
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [groups]
              additionalProperties: false
              properties: {groups: {type: array, items: {type: string}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/acls:
    get:
      summary: List ACLs
      description: Fails with the code unsupported if the cluster has no authorizer. The filter applies to the name and the principal.
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Acl'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Create ACLs
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [acls]
              additionalProperties: false
              properties: {acls: {type: array, items: {$ref: '#/components/schemas/Acl'}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/delete-acls:
    post:
      summary: Delete exactly these ACLs
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [acls]
              additionalProperties: false
              properties: {acls: {type: array, items: {$ref: '#/components/schemas/Acl'}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/users:
    get:
      summary: List SCRAM credentials
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/ScramCredential'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Set a user's SCRAM password
      description: The new password also replaces that of the user's other mechanism.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user, mechanism, password]
              additionalProperties: false
              properties:
                user: {type: string}
                mechanism: {enum: [SCRAM-SHA-256, SCRAM-SHA-512]}
                password: {type: string}
                iterations: {type: integer, description: 'Default: 4096.'}
                create: {type: boolean, description: Fail with the code conflict if the user exists.}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/delete-user:
    post:
      summary: Delete a user's SCRAM credentials
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [user]
              additionalProperties: false
              properties:
                user: {type: string}
                mechanism: {enum: [SCRAM-SHA-256, SCRAM-SHA-512], description: 'Default: both.'}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/quotas:
    get:
      summary: List quotas
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Quota'}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Change the quotas of one entity
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              description: Name a user, a client id, both, or an IP address. <default> is the default entity.
              additionalProperties: false
              properties:
                user: {type: [string, 'null']}
                client_id: {type: [string, 'null']}
                ip: {type: [string, 'null']}
                set: {type: object, additionalProperties: {type: number}}
                basis: {$ref: '#/components/schemas/Basis'}
                delete: {type: array, items: {type: string}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/reassignments:
    get:
      summary: The reassignments in progress
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/Reassignment'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Start a reassignment
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [partitions]
              additionalProperties: false
              properties:
                partitions:
                  type: array
                  items:
                    type: object
                    required: [topic, partition, replicas]
                    additionalProperties: false
                    properties: {topic: {type: string}, partition: {type: integer}, replicas: {type: array, items: {type: integer}}}
                throttle: {type: integer, description: Bytes per second. It stays until clear-throttles or a cancellation removes it.}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/reassignment-plan:
    get:
      summary: Propose an assignment
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: topics, in: query, required: true, description: Comma-separated., schema: {type: string}}
      - {name: brokers, in: query, required: true, description: Comma-separated ids., schema: {type: string}}
      - {name: rack_aware, in: query, description: 'Default: true.', schema: {type: boolean}}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [topic, partition, replicas, proposed]
                  additionalProperties: false
                  properties:
                    topic: {type: string}
                    partition: {type: integer}
                    replicas: {type: array, items: {type: integer}}
                    proposed: {type: array, items: {type: integer}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/cancel-reassignments:
    post:
      summary: Cancel reassignments, and remove their throttle
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [partitions]
              additionalProperties: false
              properties:
                partitions: {type: array, items: {$ref: '#/components/schemas/PartitionId'}}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/clear-throttles:
    post:
      summary: Remove replication throttles after a reassignment has ended
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [topics]
              additionalProperties: false
              properties: {topics: {type: array, items: {type: string}}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/elect-leaders:
    post:
      summary: Move leadership to the preferred replicas
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                partitions: {type: array, items: {$ref: '#/components/schemas/PartitionId'}, description: 'Default: all.'}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/can-stop:
    get:
      summary: For each running broker, how many partitions its stop would put at risk
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: array
                items:
                  type: object
                  required: [broker, blocking, outages]
                  additionalProperties: false
                  properties:
                    broker: {type: integer}
                    blocking: {type: integer, description: 'Partitions with the risk unavailable, under_min_isr or reassigning.'}
                    outages: {type: integer, description: Partitions with the risk outage.}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/brokers/{broker}/can-stop:
    get:
      summary: Whether a broker can stop, and which partitions that would put at risk
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/broker'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/StopSafety'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/brokers/{broker}/decommission:
    post:
      summary: Start to move all replicas off a broker, which may be down
      description: This is a rebalance, and it is followed and canceled as one. It does not stop the broker.
      x-permission: admin
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/broker'}
      - {$ref: '#/components/parameters/dry_run'}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                throttle: {$ref: '#/components/schemas/RebalanceThrottle'}
                max_disk_usage: {type: integer, minimum: 1, maximum: 100, description: 'In percent. Default: 80.'}
                rack_aware: {type: boolean, description: 'Default: true.'}
                moves: {$ref: '#/components/schemas/ApprovedMoves'}
                unfinished_run: {type: [integer, 'null'], description: The id of the run that the preview would take over from.}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/rebalance:
    get:
      summary: The latest rebalance or decommission that this console has started
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [run]
                additionalProperties: false
                properties: {run: {oneOf: [{$ref: '#/components/schemas/RebalanceRun'}, {type: 'null'}]}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Start to balance the brokers, or to change a replication factor
      description: The response has the plan. The run continues after the response, and it restores the earlier throttles when it ends. No
        run starts if there is nothing to do. While a run is active, requests that start or cancel a reassignment, clear throttles or start
        another run fail with the code conflict. A request that repeats the moves of the active run succeeds and changes nothing.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                topics: {type: array, items: {type: string}, description: 'Default: all.'}
                replication_factor: {type: integer, description: The new factor of these topics. It requires topics.}
                throttle: {$ref: '#/components/schemas/RebalanceThrottle'}
                max_disk_usage: {type: integer, minimum: 1, maximum: 100, description: 'In percent. Default: 80.'}
                rack_aware: {type: boolean, description: 'Default: true.'}
                moves: {$ref: '#/components/schemas/ApprovedMoves'}
                unfinished_run: {type: [integer, 'null'], description: The id of the run that the preview would take over from.}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/cancel-rebalance:
    post:
      summary: Cancel the active rebalance or decommission
      description: The run has the state canceling until it has reverted its moves in flight and restored the throttles.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties: {started_ms: {type: integer, description: 'Identifies the run. If another one is active, the code is conflict.'}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/transactions:
    get:
      summary: List transactional ids
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of items that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Transaction'}}
                  incomplete: {const: true, description: 'A coordinator is offline, so its transactions are missing.'}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/transaction:
    get:
      summary: Describe a transaction
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: id, in: query, required: true, schema: {type: string}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/TransactionDetail'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/hanging-transactions:
    get:
      summary: Find transactions that no coordinator will end
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: topic, in: query, schema: {type: string}}
      - name: minutes
        in: query
        description: 'Idle for at least this long. Default: 15.'
        schema: {type: integer}
      responses:
        '200':
          description: The hanging transactions, and then the partitions that could not be checked.
          content:
            application/json:
              schema:
                type: array
                items:
                  oneOf:
                  - {$ref: '#/components/schemas/HangingTransaction'}
                  - type: object
                    required: [topic, partition, error]
                    additionalProperties: false
                    properties: {topic: {type: string}, partition: {type: integer}, error: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/abort-transaction:
    post:
      summary: Abort a hanging transaction
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [topic, partition, start_offset]
              additionalProperties: false
              properties: {topic: {type: string}, partition: {type: integer}, start_offset: {type: integer}}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/zookeeper:
    get:
      summary: The servers of the ZooKeeper ensemble
      description: Fails with the code unsupported for a KRaft cluster.
      x-permission: view
      parameters: [{$ref: '#/components/parameters/cluster'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Ensemble'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/zookeeper/children:
    get:
      summary: The children of a znode, sorted by name, but with the one that equals the filter first
      x-permission: view
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: path, in: query, required: true, schema: {type: string}}
      - {$ref: '#/components/parameters/filter'}
      - {$ref: '#/components/parameters/offset'}
      - {$ref: '#/components/parameters/limit'}
      responses:
        '200':
          description: OK
          content:
            application/json:
              schema:
                type: object
                required: [total, items, unreadable]
                additionalProperties: false
                properties:
                  total: {type: integer, description: The number of children that match the filter.}
                  items: {type: array, items: {$ref: '#/components/schemas/Stat'}}
                  unreadable: {type: array, items: {type: string}, description: The paths on this page that the console may not read.}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/zookeeper/node:
    get:
      summary: A znode with its data
      x-permission: read
      parameters:
      - {$ref: '#/components/parameters/cluster'}
      - {name: path, in: query, required: true, schema: {type: string}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Znode'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/clusters/{cluster}/zookeeper/create:
    post:
      summary: Create a persistent znode
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path]
              additionalProperties: false
              properties:
                path: {type: string}
                data: {type: string}
                encoding: {enum: [utf-8, base64], description: 'Of data. Default: utf-8.'}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/zookeeper/set:
    post:
      summary: Replace a znode's data
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, data, version]
              additionalProperties: false
              properties:
                path: {type: string}
                data: {type: string}
                encoding: {enum: [utf-8, base64], description: 'Of data. Default: utf-8.'}
                version: {type: integer, description: Fails with the code conflict if the znode has another version.}
                mzxid: {type: string, description: 'The same for the mzxid, which also tells a znode that was deleted and created again.'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/clusters/{cluster}/zookeeper/delete:
    post:
      summary: Delete a znode
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/cluster'}, {$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path]
              additionalProperties: false
              properties:
                path: {type: string}
                version: {type: integer}
                recursive: {type: boolean, description: 'Also delete its descendants, up to 10,000.'}
                basis: {$ref: '#/components/schemas/Basis'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/status:
    get:
      summary: The addresses and the servers of kz dev
      description: Every operation under /api/dev fails with the code unsupported outside kz dev. `kz dev --api-port` serves only these, without a login.
      x-permission: view
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/DevStatus'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/dev/servers:
    post:
      summary: Change the state of a broker or a ZooKeeper server
      description: pause, isolate and kill with keep_session return when the server is silent, before any failover. The others return when the cluster has reacted.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [action]
              additionalProperties: false
              properties:
                action: {enum: [start, stop, restart, kill, pause, resume, isolate, heal]}
                server:
                  type: string
                  description: A broker id, `controller`, `leader:TOPIC-PARTITION`, `coordinator:GROUP`, `zookeeper:ID`, `zookeeper:leader` or `zookeeper:follower`. Without it, resume and heal apply to all servers, and restart to all brokers.
                keep_session: {type: boolean, description: 'Only for kill of a broker: it keeps its roles until its ZooKeeper session expires.'}
                from: {enum: [servers, clients], description: 'Only for isolate: whose traffic no longer reaches the server. Default: servers.'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/expire-session:
    post:
      summary: Expire a ZooKeeper session
      description: Give one of the two fields.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                session: {type: string, description: 'Hexadecimal with 0x, or decimal.'}
                path: {type: string, description: An ephemeral znode of the session.}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/evict:
    post:
      summary: Remove members from a consumer group, as after their session timeout
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [group]
              additionalProperties: false
              properties:
                group: {type: string}
                member: {type: string, description: 'A member id, an instance id or a client id. Default: all members.'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/requests:
    get:
      summary: The recent requests of Kafka clients, oldest first
      description: The log has the last 1,000 requests of each API. It holds no records and no credentials.
      x-permission: view
      parameters:
        - {name: api, in: query, description: Such as produce or offset-commit., schema: {type: string}}
        - {name: broker, in: query, schema: {type: integer}}
        - {name: topic, in: query, schema: {type: string}}
        - {name: group, in: query, schema: {type: string}}
        - {name: client_id, in: query, schema: {type: string}}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/DevRequest'}}}}
        default: {$ref: '#/components/responses/Error'}
  /api/dev/faults:
    get:
      summary: The fault rules with their hit counts
      x-permission: view
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {type: array, items: {$ref: '#/components/schemas/DevFault'}}}}
        default: {$ref: '#/components/responses/Error'}
    post:
      summary: Add a fault rule
      description: Give one of error, delay_ms and drop_response. The oldest active rule that matches a request applies.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [api]
              additionalProperties: false
              properties:
                api: {type: string, description: 'Such as produce, offset-commit or zookeeper.create.'}
                broker: {type: integer}
                topic: {type: string}
                partition: {type: integer}
                group: {type: string}
                client_id: {type: string}
                path: {type: string, description: This znode and those below it.}
                error: {type: string, description: Such as NOT_ENOUGH_REPLICAS or NO_NODE.}
                delay_ms: {type: integer}
                drop_response: {type: boolean, description: Execute the request and then close the connection.}
                times: {type: integer, description: 'The number of requests. Default: no limit.'}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/remove-faults:
    post:
      summary: Remove a fault rule
      description: Without an id, removes all rules.
      x-permission: admin
      parameters: [{$ref: '#/components/parameters/dry_run'}]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              additionalProperties: false
              properties:
                id: {type: integer}
      responses: {'200': {$ref: '#/components/responses/Change'}, default: {$ref: '#/components/responses/Error'}}
  /api/dev/wait-fault:
    get:
      summary: Wait until a rule has been hit
      x-permission: view
      parameters:
        - {name: id, in: query, required: true, schema: {type: integer}}
        - {name: hits, in: query, description: 'Default: the times of the rule, or 1.', schema: {type: integer}}
        - {$ref: '#/components/parameters/timeout_ms'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/DevFault'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/dev/wait-group:
    get:
      summary: Wait until a consumer group is stable and its members fetch their partitions
      x-permission: view
      parameters:
        - {name: group, in: query, required: true, schema: {type: string}}
        - {name: members, in: query, description: 'Default: at least one.', schema: {type: integer}}
        - name: lag
          in: query
          description: Wait instead until at most this number of records follow the group's committed offsets. The group may be empty.
          schema: {type: integer}
        - {$ref: '#/components/parameters/timeout_ms'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/DevGroup'}}}
        default: {$ref: '#/components/responses/Error'}
  /api/dev/wait-stable:
    get:
      summary: Wait until all failovers are complete and the reachable replicas are in sync
      x-permission: view
      parameters:
        - {$ref: '#/components/parameters/timeout_ms'}
      responses:
        '200':
          description: OK
          content: {application/json: {schema: {$ref: '#/components/schemas/DevStatus'}}}
        default: {$ref: '#/components/responses/Error'}
components:
  securitySchemes:
    session:
      type: apiKey
      in: cookie
      name: kz_session_8080
      description: Set by /api/login. The name ends in the console's port.
    token:
      type: http
      scheme: bearer
      description: The token that a console without users prints at its start. Processes of the user that runs it need none.
  parameters:
    cluster: {name: cluster, in: path, required: true, schema: {type: string}}
    topic: {name: topic, in: path, required: true, schema: {type: string}}
    broker:
      name: broker
      in: path
      required: true
      description: A broker id. For a configuration, `default` selects the cluster-wide defaults.
      schema: {type: string}
    filter:
      name: filter
      in: query
      description: Only items whose name contains this text, ignoring case. In the default order, the topic or group of this name comes first.
      schema: {type: string}
    offset: {name: offset, in: query, description: 'Items to skip. Default: 0.', schema: {type: integer}}
    limit: {name: limit, in: query, description: 'Default: 50, at most 500.', schema: {type: integer}}
    timeout_ms: {name: timeout_ms, in: query, description: 'Default: 30000, at most 600000.', schema: {type: integer}}
    internal: {name: internal, in: query, description: Include internal topics., schema: {type: boolean}}
    details:
      name: details
      in: query
      description: Add the expensive fields, for this page only. Request the page without them first.
      schema: {type: boolean}
    dry_run: {name: dry_run, in: query, description: Preview the change., schema: {type: boolean}}
    partitions: {name: partitions, in: query, description: 'Comma-separated. Default: all.', schema: {type: string}}
    isolation: {name: isolation, in: query, schema: {enum: [read_committed, read_uncommitted]}}
    q:
      name: q
      in: query
      description: Text to find in the key, the value or a header.
      schema: {type: string}
    key: {name: key, in: query, description: Text to find in the key., schema: {type: string}}
    value: {name: value, in: query, description: Text to find in the value., schema: {type: string}}
    header: {name: header, in: query, description: Text to find in a header., schema: {type: string}}
    match:
      name: match
      in: query
      description: 'For q, key, value and header, which must all match. Default: contains. Expressions have RE2 syntax.'
      schema: {enum: [contains, equals, regex]}
    ignore_case: {name: ignore_case, in: query, schema: {type: boolean}}
    where:
      name: where
      in: query
      description: A condition on a field of the decoded or JSON record, such as `customer.id = 7`.
      schema: {type: string}
    decode:
      name: decode
      in: query
      description: 'As for `kz consume`. Filters see the decoded text. Default: auto.'
      schema: {enum: [auto, protobuf, none]}
    fields:
      name: fields
      in: query
      description: Up to 16 comma-separated fields, such as `id,customer.name`, for decoded.fields of each record.
      schema: {type: string}
    order: {name: order, in: query, description: 'Default: newest.', schema: {enum: [newest, oldest]}}
    from_offset:
      name: from_offset
      in: query
      description: Start at this offset, inclusive, in each partition.
      schema: {type: integer}
    from_time:
      name: from_time
      in: query
      description: Start at this time, in milliseconds since the epoch. With order=newest, a search or a download has all records up to it, wherever they are in the log, and so has a page unless its left_out says otherwise. Repeat it beside a cursor.
      schema: {type: integer}
    cursor:
      name: cursor
      in: query
      description: From an earlier response. Overrides the start that from_offset or from_time gives.
      schema: {type: string}
  responses:
    Change:
      description: The change was applied or previewed.
      content: {application/json: {schema: {$ref: '#/components/schemas/Change'}}}
    Error:
      description: The request failed.
      content: {application/json: {schema: {$ref: '#/components/schemas/ErrorResponse'}}}
  schemas:
    Bytes:
      description: A string if the bytes are valid UTF-8. null differs from the empty string.
      oneOf:
      - {type: [string, 'null']}
      - {type: object, required: [base64], additionalProperties: false, properties: {base64: {type: string}}}
    Record:
      type: object
      description: As `kz consume -o jsonl`, except for `decoded`.
      required: [topic, partition, offset, timestamp, timestamp_type, key, value, headers]
      additionalProperties: false
      properties:
        topic: {type: string}
        partition: {type: integer}
        offset: {type: integer}
        timestamp: {type: [integer, 'null']}
        timestamp_type: {enum: [create, log_append, none]}
        key: {$ref: '#/components/schemas/Bytes'}
        value: {$ref: '#/components/schemas/Bytes'}
        headers:
          type: array
          items:
            type: object
            required: [key, value]
            additionalProperties: false
            properties: {key: {$ref: '#/components/schemas/Bytes'}, value: {$ref: '#/components/schemas/Bytes'}}
        decoded:
          type: object
          description: Absent for plain data, unless fields were requested.
          additionalProperties: false
          properties:
            key: {$ref: '#/components/schemas/Decoded'}
            value: {$ref: '#/components/schemas/Decoded'}
            fields: {type: array, items: {type: string}, description: The first 400 bytes of each requested field.}
    Decoded:
      type: object
      description: Has either json or error.
      additionalProperties: false
      properties:
        json: {type: string}
        error: {type: string, description: Why the bytes were not decoded.}
        type: {$ref: '#/components/schemas/SchemaType'}
        schema: {type: string, description: 'id:ID, file or file@ID, which encodes the JSON again.'}
        message: {type: string, description: The name of the Protobuf message.}
    SchemaType: {enum: [AVRO, PROTOBUF, JSON]}
    Subject:
      type: object
      required: [subject, versions, version, id, type, schema, references]
      additionalProperties: false
      properties:
        subject: {type: string}
        versions: {type: array, items: {type: integer}, description: 'Those that are not deleted, in order.'}
        version: {type: integer}
        id: {type: integer}
        type: {$ref: '#/components/schemas/SchemaType'}
        schema: {type: string}
        references:
          type: array
          items:
            type: object
            required: [name, subject, version]
            additionalProperties: false
            properties: {name: {type: string}, subject: {type: string}, version: {type: integer}}
    NewRecord:
      type: object
      description: A Record is accepted as it is; its topic, offset, timestamp_type and decoded are ignored.
      required: [value]
      additionalProperties: false
      properties:
        value: {$ref: '#/components/schemas/Bytes'}
        key: {$ref: '#/components/schemas/Bytes'}
        headers:
          type: array
          items:
            type: object
            required: [key, value]
            additionalProperties: false
            properties: {key: {$ref: '#/components/schemas/Bytes'}, value: {$ref: '#/components/schemas/Bytes'}}
        partition: {type: [integer, 'null']}
        timestamp: {type: [integer, 'null']}
        topic: {type: string}
        offset: {type: integer}
        timestamp_type: {type: string}
        decoded: {type: object}
    Progress:
      type: object
      required: [records_scanned, bytes_scanned, offsets_done, offsets_total, offsets_expired, offsets_held, left_out]
      additionalProperties: false
      properties:
        records_scanned: {type: integer}
        bytes_scanned: {type: integer}
        offsets_done: {type: integer}
        offsets_total: {type: integer}
        offsets_expired: {type: integer}
        offsets_held: {type: integer, description: Hidden behind open transactions.}
        left_out: {type: array, items: {type: string}, description: The first offline partitions and oversized records that were skipped.}
    RecordPage:
      type: object
      required: [records, next, previous, newer, progress]
      additionalProperties: false
      properties:
        records: {type: array, items: {$ref: '#/components/schemas/Record'}}
        next: {type: [string, 'null'], description: null on the last page.}
        previous: {type: [string, 'null'], description: null on the first page.}
        newer: {type: string, description: A cursor at which a live tail can start.}
        progress: {$ref: '#/components/schemas/Progress'}
    RecordBatch:
      type: object
      required: [records, cursor, progress]
      additionalProperties: false
      properties:
        records: {type: array, items: {$ref: '#/components/schemas/Record'}, description: May be empty.}
        cursor: {type: string, description: Resumes after these records.}
        progress: {$ref: '#/components/schemas/Progress'}
    Produced:
      type: array
      items:
        type: object
        required: [partition, offset, timestamp, maybe_duplicated]
        additionalProperties: false
        properties:
          partition: {type: integer}
          offset: {type: integer}
          timestamp: {type: integer}
          maybe_duplicated: {type: boolean, description: 'A response was lost, and the cluster had granted no producer id.'}
    PartitionLag:
      type: object
      required: [group, topic, partition, current_offset, log_end_offset, lag, lag_estimated, lag_ms, next_record_offset, consumer_id, host, client_id,
        state, open_transaction_offset]
      additionalProperties: false
      properties:
        group: {type: string}
        topic: {type: string}
        partition: {type: integer}
        current_offset: {type: [integer, 'null']}
        log_end_offset: {type: [integer, 'null']}
        lag: {type: [integer, 'null']}
        lag_estimated: {type: boolean}
        lag_ms: {type: [integer, 'null']}
        next_record_offset: {type: [integer, 'null'], description: The record that the group is stuck on.}
        open_transaction_offset: {type: [integer, 'null'], description: The start of an open transaction that the group has reached.}
        consumer_id: {type: [string, 'null']}
        host: {type: [string, 'null']}
        client_id: {type: [string, 'null']}
        state: {type: string}
    Error:
      type: object
      required: [code, message]
      additionalProperties: false
      properties:
        code:
          enum: [invalid_request, login_required, login_failed, forbidden, read_only, cross_origin, unknown_host, not_found, method_not_allowed,
            conflict, too_many_requests, acl_denied, rejected, unsupported, cluster_unreachable, cluster_authentication, audit_log_failed, timeout]
          description: 'forbidden: the user lacks the console permission. acl_denied: Kafka or ZooKeeper denied the console''s own principal.
            unsupported: the cluster lacks the API, an authorizer or ZooKeeper. cluster_unreachable: no server responds; try again later. timeout:
            a change may still have been applied. audit_log_failed: the change was not applied, because the audit log cannot be written.'
        message: {type: string}
        hint: {type: string, description: What to do about it.}
        kafka_error: {type: string, description: 'The name of Kafka''s error code, such as TOPIC_ALREADY_EXISTS.'}
        missing_acl:
          type: object
          required: [operation, resource_type, name]
          additionalProperties: false
          properties:
            operation: {type: string, description: Such as DESCRIBE_CONFIGS.}
            resource_type: {type: string, description: 'TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID or ZNODE.'}
            name: {type: string, description: '* if the request was for several resources.'}
    ErrorResponse:
      type: object
      required: [error]
      additionalProperties: false
      properties: {error: {$ref: '#/components/schemas/Error'}}
    Session:
      type: object
      required: [authenticated, login_required, user, permissions, cluster_permissions, read_only, dev, version]
      additionalProperties: false
      properties:
        authenticated: {type: boolean, description: Also true if no login is required.}
        login_required: {type: boolean, description: False if a sign-on proxy has named the user.}
        user: {type: [string, 'null']}
        permissions:
          type: array
          items: {enum: [view, read, produce, admin]}
          description: What the caller may do in any cluster, with --read-only applied.
        cluster_permissions:
          type: object
          additionalProperties: {type: array, items: {enum: [view, read, produce, admin]}}
          description: The same by cluster. A permission may apply to only some of its topics.
        read_only: {type: boolean}
        dev: {type: boolean, description: Whether the console runs inside kz dev.}
        version: {type: string}
    Basis:
      type: object
      description: The facts that a preview was based on, from its `apply`. The change fails with conflict if one no longer holds.
      additionalProperties: {type: string}
    Change:
      type: object
      description: The result of a change, or with dry_run its preview.
      required: [dry_run, summary, changes, warnings, command]
      additionalProperties: false
      properties:
        dry_run: {type: boolean}
        summary: {type: string, description: 'One line, such as: Delete topic orders'}
        changes:
          type: array
          items:
            type: object
            required: [subject, before, after]
            additionalProperties: false
            properties:
              subject: {type: string}
              before: {type: [string, 'null'], description: 'null: it does not exist.'}
              after: {type: [string, 'null'], description: 'null: it is removed.'}
        apply:
          type: object
          description: The members that turn the previewed request into one for this very plan. null removes a member.
          additionalProperties: true
          properties: {basis: {$ref: '#/components/schemas/Basis'}}
        warnings: {type: array, items: {type: string}}
        command:
          type: [string, 'null']
          description: The equivalent shell command; it may have several lines. A secret is replaced by a shell variable. null if there is none.
        produced: {$ref: '#/components/schemas/Produced'}
        plan: {$ref: '#/components/schemas/RebalancePlan'}
        message: {type: string, description: 'From /api/dev: what the command prints.'}
        servers: {type: array, items: {type: string}, description: 'From /api/dev/servers: the names of the selected servers.'}
        session: {type: string, description: From /api/dev/expire-session.}
        members: {type: array, items: {type: string}, description: 'From /api/dev/evict: the ids of the evicted members.'}
        fault: {$ref: '#/components/schemas/DevFault'}
    ClusterEntry:
      type: object
      required: [name, bootstrap_server, zookeeper, default]
      additionalProperties: false
      properties:
        name: {type: string}
        bootstrap_server: {type: [string, 'null'], description: 'null: the context has only ZooKeeper.'}
        zookeeper:
          type: [string, 'null']
          description: 'null: not configured; the console then uses the brokers'' zookeeper.connect.'
        default: {type: boolean}
    Cluster:
      type: object
      required: [cluster_id, controller, brokers, topics, partitions, under_replicated, offline]
      additionalProperties: false
      properties:
        cluster_id: {type: string}
        controller: {type: integer, description: -1 if there is none.}
        brokers: {type: array, items: {type: integer}}
        topics: {type: integer}
        partitions: {type: integer}
        under_replicated: {type: integer}
        offline: {type: integer}
    Broker:
      type: object
      required: [broker, address, rack, controller, leaders, replicas, state]
      additionalProperties: false
      properties:
        broker: {type: integer}
        address: {type: [string, 'null']}
        rack: {type: [string, 'null']}
        controller: {type: boolean}
        leaders: {type: integer}
        replicas: {type: integer}
        state: {enum: [up, down]}
    Status:
      type: object
      description: As `kz status -o json`, with at most the 20 groups that lag most.
      required: [cluster_id, healthy, topics, partitions, brokers, zookeeper, log_dirs, offline_replicas, groups, group_count, problems, warnings, reassigning_partitions]
      additionalProperties: false
      properties:
        cluster_id: {type: string}
        healthy: {type: boolean}
        topics: {type: integer}
        partitions: {type: integer}
        brokers: {type: array, items: {$ref: '#/components/schemas/Broker'}}
        zookeeper:
          type: array
          items:
            type: object
            required: [address, mode]
            additionalProperties: false
            properties: {address: {type: string}, mode: {type: [string, 'null']}}
        log_dirs:
          type: array
          items:
            type: object
            required: [broker, log_dir, offline, used_percent]
            additionalProperties: false
            properties:
              broker: {type: integer}
              log_dir: {type: string}
              offline: {type: boolean}
              used_percent: {type: [integer, 'null']}
        groups:
          type: array
          items:
            type: object
            required: [group, state, lag, lag_estimated]
            additionalProperties: false
            properties: {group: {type: string}, state: {type: string}, lag: {type: [integer, 'null']}, lag_estimated: {type: boolean}}
        group_count: {type: integer}
        problems:
          type: array
          items:
            type: object
            required: [level, where, problem, remedy, code, arguments, commands]
            additionalProperties: false
            properties:
              level: {enum: [problem, warning, note]}
              where: {type: string}
              problem: {type: string}
              remedy: {type: string}
              code: {type: string, description: 'Stable, unlike the texts.'}
              arguments: {type: object, additionalProperties: true, description: The values in the texts.}
              commands: {type: array, items: {type: array, items: {type: string}}, description: 'The words of each command in the remedy, unquoted.'}
        warnings:
          type: array
          items:
            type: object
            required: [level, where, warning, remedy, code, arguments, commands]
            additionalProperties: false
            properties:
              level: {enum: [problem, warning, note]}
              where: {type: string}
              warning: {type: string}
              remedy: {type: string}
              code: {type: string, description: 'Stable, unlike the texts.'}
              arguments: {type: object, additionalProperties: true, description: The values in the texts.}
              commands: {type: array, items: {type: array, items: {type: string}}, description: 'The words of each command in the remedy, unquoted.'}
        reassigning_partitions: {type: integer}
        offline_replicas:
          type: array
          description: The replicas of the partitions that have no leader.
          items:
            type: object
            required: [partition, broker, in_sync, state, leader_epoch, log_end_offset, awaited, wait_ms]
            additionalProperties: false
            properties:
              partition: {type: string}
              broker: {type: integer}
              in_sync: {type: boolean}
              state: {enum: [up, down, unusable]}
              leader_epoch: {type: [integer, 'null']}
              log_end_offset: {type: [integer, 'null']}
              awaited: {type: boolean}
              wait_ms: {type: [integer, 'null'], description: How much longer the controller waits for this replica}
    Finding:
      type: object
      required: [level, where, finding, remedy, code, arguments, commands]
      additionalProperties: false
      properties:
        level: {enum: [problem, warning, note]}
        where: {type: string}
        finding: {type: string}
        remedy: {type: string}
        code: {type: string, description: 'Stable, unlike the texts.'}
        arguments: {type: object, additionalProperties: true, description: The values in the texts.}
        commands: {type: array, items: {type: array, items: {type: string}}, description: 'The words of each command in the remedy, unquoted.'}
    Throughput:
      type: object
      description: Rates since the previous sample, derived from end offsets and the leaders' log sizes.
      required: [time_ms, records_per_second, bytes_per_second, size_bytes, size_complete, topics]
      additionalProperties: false
      properties:
        time_ms: {type: integer}
        records_per_second: {type: number}
        bytes_per_second: {type: [number, 'null'], description: null if the log sizes are not available.}
        size_bytes: {type: [integer, 'null'], description: Bytes in the leaders' logs.}
        size_complete: {type: boolean, description: 'false if size_bytes lacks a partition, as when its leader does not respond.'}
        topics:
          type: array
          items:
            type: object
            required: [topic, records_per_second, bytes_per_second]
            additionalProperties: false
            properties: {topic: {type: string}, records_per_second: {type: number}, bytes_per_second: {type: [number, 'null']}}
          description: The ten busiest topics.
    Rates:
      type: object
      required: [time_ms, records_per_second, bytes_per_second]
      additionalProperties: false
      properties:
        time_ms: {type: integer}
        records_per_second: {type: [number, 'null']}
        bytes_per_second: {type: [number, 'null']}
    Replicas:
      type: object
      required: [controller, brokers, total, partitions, changes, changes_since_ms]
      additionalProperties: false
      properties:
        controller: {type: integer}
        brokers: {type: array, items: {$ref: '#/components/schemas/Broker'}}
        total: {type: integer, description: 'The partitions that match, before the limit.'}
        partitions:
          type: array
          items:
            type: object
            required: [topic, partition, leader, replicas, isr]
            additionalProperties: false
            properties:
              topic: {type: string}
              partition: {type: integer}
              leader: {type: [integer, 'null']}
              replicas: {type: array, items: {type: integer}}
              isr: {type: array, items: {type: integer}}
        changes:
          type: array
          description: The last 30 changes in all topics, regardless of the parameters. Newest first.
          items: {$ref: '#/components/schemas/ReplicaChange'}
        changes_since_ms: {type: integer, description: When the console began to watch the cluster.}
    ReplicaChange:
      type: object
      required: [id, time_ms, kind, broker, partitions]
      additionalProperties: false
      properties:
        id: {type: integer}
        time_ms: {type: integer, description: When the console noticed it.}
        kind: {enum: [up, down, left_isr, joined_isr, elected, offline]}
        broker: {type: integer, description: -1 for offline.}
        partitions: {type: integer, description: 0 for up and down.}
    LogDir:
      type: object
      required: [broker, log_dir, error, total_bytes, usable_bytes, size_bytes, replicas]
      additionalProperties: false
      properties:
        broker: {type: integer}
        log_dir: {type: [string, 'null']}
        error: {type: [string, 'null']}
        total_bytes: {type: [integer, 'null']}
        usable_bytes: {type: [integer, 'null']}
        size_bytes: {type: [integer, 'null'], description: Bytes in all replicas.}
        replicas: {type: [integer, 'null']}
    Config:
      type: object
      required: [entity_type, entity, key, value, source, sensitive, read_only, synonyms, overridden, documentation, allowed]
      additionalProperties: false
      properties:
        entity_type: {type: string}
        entity: {type: string}
        key: {type: string}
        value: {type: [string, 'null'], description: null if unset or sensitive.}
        source: {type: string, description: 'Such as DYNAMIC_TOPIC_CONFIG, STATIC_BROKER_CONFIG or DEFAULT_CONFIG.'}
        sensitive: {type: boolean}
        read_only: {type: boolean}
        synonyms:
          type: array
          items:
            type: object
            required: [source, key, value]
            additionalProperties: false
            properties: {source: {type: string}, key: {type: string}, value: {type: [string, 'null']}}
        overridden: {type: boolean, description: 'Set on this very resource, so it can be deleted.'}
        documentation: {type: [string, 'null']}
        allowed: {type: [string, 'null'], description: 'The valid values, in words.'}
    ConfigChange:
      type: object
      additionalProperties: false
      properties:
        set: {type: object, additionalProperties: {type: string}}
        delete: {type: array, items: {type: string}}
        basis: {$ref: '#/components/schemas/Basis'}
    Topic:
      type: object
      required: [topic, partitions, replication_factor, topic_id, internal, under_replicated, offline]
      additionalProperties: false
      properties:
        topic: {type: string}
        partitions: {type: integer}
        replication_factor: {type: integer}
        topic_id: {type: string}
        internal: {type: boolean}
        under_replicated: {type: integer}
        offline: {type: integer}
        size_bytes: {type: [integer, 'null'], description: 'With details: bytes in all replicas.'}
        size_complete: {type: boolean, description: 'With details: false if size_bytes lacks a replica, as when its broker is down.'}
        replica_size_bytes:
          type: [integer, 'null']
          description: 'With details: bytes in the largest replica of a partition, averaged over the partitions whose size is known.'
        records:
          type: [integer, 'null']
          description: 'With details: end minus start offsets. An estimate, because it includes markers and compacted records.'
        cleanup_policy: {type: [string, 'null'], description: With details.}
    Partition:
      type: object
      required: [topic, partition, leader, replicas, isr, adding, removing, start_offset, end_offset, sizes]
      additionalProperties: false
      properties:
        topic: {type: string}
        partition: {type: integer}
        leader: {type: [integer, 'null']}
        replicas: {type: array, items: {type: integer}}
        isr: {type: array, items: {type: integer}}
        adding: {type: array, items: {type: integer}}
        removing: {type: array, items: {type: integer}}
        start_offset: {type: [integer, 'null']}
        end_offset: {type: [integer, 'null']}
        sizes:
          type: array
          items:
            type: object
            required: [broker, size_bytes]
            additionalProperties: false
            properties: {broker: {type: integer}, size_bytes: {type: integer}}
    TopicDetail:
      type: object
      required: [topic, partitions]
      additionalProperties: false
      properties:
        topic: {$ref: '#/components/schemas/Topic'}
        partitions: {type: array, items: {$ref: '#/components/schemas/Partition'}}
    Group:
      type: object
      required: [group, type, protocol, state]
      additionalProperties: false
      properties:
        group: {type: string}
        type: {type: string, description: 'Classic, Consumer, Share or Streams. Empty before Kafka 3.8.'}
        protocol: {type: string}
        state: {type: string}
        members: {type: integer, description: 'With details, for consumer groups.'}
        topics: {type: integer}
        partitions: {type: integer}
        uncommitted: {type: integer}
        lag: {type: [integer, 'null'], description: With details.}
        lag_estimated: {type: boolean}
        lag_ms: {type: [integer, 'null'], description: With details.}
        error: {$ref: '#/components/schemas/Error'}
    Member:
      type: object
      required: [group, consumer_id, group_instance_id, host, client_id, partitions, assignment, member_epoch, target_assignment]
      additionalProperties: false
      properties:
        group: {type: string}
        consumer_id: {type: string}
        group_instance_id: {type: [string, 'null']}
        host: {type: string}
        client_id: {type: string}
        partitions: {type: integer}
        assignment: {type: object, additionalProperties: {type: array, items: {type: integer}}}
        member_epoch: {type: [integer, 'null'], description: Null in a classic group.}
        target_assignment:
          type: [object, 'null']
          description: The partitions that the member will own after the rebalance. Null in a classic group.
          additionalProperties: {type: array, items: {type: integer}}
    GroupDetail:
      type: object
      required:
        [group, type, consumer_group, coordinator, coordinator_id, assignment_strategy, state, lag, lag_estimated, lag_ms, members,
         partitions]
      additionalProperties: false
      properties:
        group: {type: string}
        type: {type: string, description: 'Classic, Consumer (KIP-848), Share, Streams, or a protocol such as connect.'}
        consumer_group:
          type: boolean
          description: If false, the members are not listed, and only a streams group has partitions and lag.
        coordinator: {type: string}
        coordinator_id: {type: integer}
        assignment_strategy: {type: string}
        state: {type: string}
        lag: {type: [integer, 'null']}
        lag_estimated: {type: boolean}
        lag_ms: {type: [integer, 'null']}
        members: {type: array, items: {$ref: '#/components/schemas/Member'}}
        partitions: {type: array, items: {$ref: '#/components/schemas/PartitionLag'}}
    Acl:
      type: object
      required: [resource_type, name, pattern_type, principal, host, operation, permission]
      additionalProperties: false
      properties:
        resource_type: {type: string, description: 'TOPIC, GROUP, CLUSTER, TRANSACTIONAL_ID, DELEGATION_TOKEN or USER.'}
        name: {type: string}
        pattern_type: {type: string, description: LITERAL or PREFIXED.}
        principal: {type: string}
        host: {type: string}
        operation: {type: string, description: Such as READ or DESCRIBE_CONFIGS.}
        permission: {type: string, description: ALLOW or DENY.}
    Quota:
      type: object
      description: A name is <default> for the default entity, and null if the entity has no such part.
      required: [user, client_id, ip, key, value]
      additionalProperties: false
      properties:
        user: {type: [string, 'null']}
        client_id: {type: [string, 'null']}
        ip: {type: [string, 'null']}
        key: {type: string}
        value: {type: number}
    ScramCredential:
      type: object
      required: [user, client_id, ip, key, value]
      additionalProperties: false
      properties:
        user: {type: string}
        client_id: {type: 'null'}
        ip: {type: 'null'}
        key: {type: string, description: The mechanism.}
        value: {type: string, description: iterations=N}
    PartitionId:
      type: object
      required: [topic, partition]
      additionalProperties: false
      properties: {topic: {type: string}, partition: {type: integer}}
    Reassignment:
      type: object
      required: [topic, partition, replicas, adding, removing, copied_percent]
      additionalProperties: false
      properties:
        topic: {type: string}
        partition: {type: integer}
        replicas: {type: array, items: {type: integer}}
        adding: {type: array, items: {type: integer}}
        removing: {type: array, items: {type: integer}}
        copied_percent: {type: [integer, 'null']}
    PartitionAtRisk:
      type: object
      required: [topic, partition, risk, replicas, isr, min_isr, waiting_for, reason]
      additionalProperties: false
      properties:
        topic: {type: string}
        partition: {type: integer}
        risk:
          enum: [unavailable, under_min_isr, reassigning, outage]
          description: 'outage: the partition has one replica, or no more than min.insync.replicas, so waiting does not help.'
        replicas: {type: array, items: {type: integer}}
        isr: {type: array, items: {type: integer}}
        min_isr: {type: integer}
        waiting_for: {type: array, items: {type: integer}, description: The brokers whose replicas must catch up.}
        reason: {type: string}
    StopSafety:
      type: object
      description: As `kz can-stop -o json`, with the equivalent command.
      required: [broker, registered, replica_count, can_stop, can_stop_with_outage, unavailable, under_min_isr, reassigning, outage, command]
      additionalProperties: false
      properties:
        broker: {type: integer}
        registered: {type: boolean, description: A broker that is not registered can always stop.}
        replica_count: {type: integer}
        can_stop: {type: boolean}
        can_stop_with_outage: {type: boolean}
        unavailable: {type: array, items: {$ref: '#/components/schemas/PartitionAtRisk'}}
        under_min_isr: {type: array, items: {$ref: '#/components/schemas/PartitionAtRisk'}}
        reassigning: {type: array, items: {$ref: '#/components/schemas/PartitionAtRisk'}}
        outage: {type: array, items: {$ref: '#/components/schemas/PartitionAtRisk'}}
        command: {type: string}
    RebalanceThrottle:
      type: integer
      description: 'Bytes per second for each broker, at least 1024. 0: no limit. Default: 50000000.'
    ReplicaLoad:
      type: object
      description: What a broker holds of the topics that a plan covers.
      required: [replicas, leaders, size_bytes]
      additionalProperties: false
      properties: {replicas: {type: integer}, leaders: {type: integer, description: The partitions that it leads.}, size_bytes: {type: integer}}
    ApprovedMoves:
      type: array
      description: The moves of a preview. Exactly these run, except for those that are done. If one of their partitions has other replicas
        now, or another partition must move too, the code is conflict. Without this member, the request makes its own plan.
      items:
        type: object
        required: [topic, partition, replicas, proposed]
        additionalProperties: false
        properties:
          topic: {type: string}
          partition: {type: integer}
          replicas: {type: array, items: {type: integer}}
          proposed: {type: array, items: {type: integer}}
    RebalancePlan:
      type: object
      required: [moves, brokers, skipped, bytes_to_copy, resumes, leaders_to_elect]
      additionalProperties: false
      properties:
        moves:
          type: array
          items:
            type: object
            required: [topic, partition, replicas, proposed, size_bytes, bytes_to_copy, in_progress]
            additionalProperties: false
            properties:
              topic: {type: string}
              partition: {type: integer}
              replicas: {type: array, items: {type: integer}}
              proposed: {type: array, items: {type: integer}}
              size_bytes: {type: integer, description: Of one replica.}
              bytes_to_copy: {type: integer}
              in_progress: {type: boolean}
        brokers:
          type: array
          items:
            type: object
            required: [broker, rack, registered, disk_limited, before, after]
            additionalProperties: false
            properties:
              broker: {type: integer}
              rack: {type: [string, 'null']}
              registered: {type: boolean}
              disk_limited: {type: boolean, description: 'The broker receives less data, because its disks would be too full.'}
              before: {$ref: '#/components/schemas/ReplicaLoad'}
              after: {$ref: '#/components/schemas/ReplicaLoad'}
        skipped:
          type: array
          description: Partitions that cannot move, because they have no leader or an offline replica.
          items:
            type: object
            required: [topic, partition, has_leader, offline]
            additionalProperties: false
            properties:
              topic: {type: string}
              partition: {type: integer}
              has_leader: {type: boolean}
              offline: {type: array, items: {type: integer}}
        bytes_to_copy: {type: integer}
        resumes: {type: boolean, description: 'An earlier run has not finished, and this one takes over from it.'}
        leaders_to_elect: {type: integer, description: 'The partitions that do not move, and whose leader elect-leaders would change.'}
    RebalanceRun:
      type: object
      required: [summary, user, decommission, throttle, state, started_ms, ended_ms, progress, partitions_reverted, unrestored_brokers]
      additionalProperties: false
      properties:
        summary: {type: string}
        user: {type: [string, 'null']}
        decommission: {type: array, items: {type: integer}}
        throttle: {type: [integer, 'null'], description: 'Bytes per second. null: no limit.'}
        state: {enum: [running, canceling, completed, canceled, failed]}
        started_ms: {type: integer}
        ended_ms: {type: [integer, 'null']}
        progress:
          type: object
          required: [partitions_done, partitions_total, partitions_moving, bytes_done, bytes_total]
          additionalProperties: false
          properties:
            partitions_done: {type: integer}
            partitions_total: {type: integer}
            partitions_moving: {type: integer}
            bytes_done: {type: integer, description: An estimate that includes the moves in flight.}
            bytes_total: {type: integer}
        partitions_reverted: {type: integer, description: The moves that were in flight when the run was canceled.}
        unrestored_brokers:
          type: array
          items: {type: integer}
          description: Brokers that are down and keep the throttle. The first run after their return restores it.
        error: {$ref: '#/components/schemas/Error'}
    Transaction:
      type: object
      required: [transactional_id, coordinator_id, producer_id, state]
      additionalProperties: false
      properties:
        transactional_id: {type: string}
        coordinator_id: {type: integer}
        producer_id: {type: integer}
        state: {type: string}
    TransactionDetail:
      type: object
      required: [transactional_id, coordinator_id, producer_id, producer_epoch, state, timeout_ms, start_time_ms, duration_ms, partitions]
      additionalProperties: false
      properties:
        transactional_id: {type: string}
        coordinator_id: {type: integer}
        producer_id: {type: integer}
        producer_epoch: {type: integer}
        state: {type: string}
        timeout_ms: {type: integer}
        start_time_ms: {type: [integer, 'null']}
        duration_ms: {type: [integer, 'null']}
        partitions: {type: array, items: {type: string}}
    HangingTransaction:
      type: object
      required: [topic, partition, producer_id, producer_epoch, coordinator_epoch, transaction_start_offset, last_timestamp, minutes]
      additionalProperties: false
      properties:
        topic: {type: string}
        partition: {type: integer}
        producer_id: {type: integer}
        producer_epoch: {type: integer}
        coordinator_epoch: {type: integer}
        transaction_start_offset: {type: integer}
        last_timestamp: {type: integer}
        minutes: {type: integer}
    Ensemble:
      type: object
      required: [connect, servers]
      additionalProperties: false
      properties:
        connect: {type: string}
        servers:
          type: array
          items:
            type: object
            required: [address, mode, error, statistics]
            additionalProperties: false
            properties:
              address: {type: string}
              mode:
                type: [string, 'null']
                description: leader, follower, observer, standalone or `no quorum`; null if the server did not say.
              error: {type: [string, 'null']}
              statistics:
                type: object
                additionalProperties: {type: string}
                description: The lines of the four-letter word srvr, such as `Node count` and `Zxid`.
    Stat:
      type: object
      required: [path, num_children, data_length, version, mtime, ephemeral_owner, ctime, czxid, mzxid, pzxid, cversion, aversion]
      additionalProperties: false
      properties:
        path: {type: string}
        num_children: {type: integer}
        data_length: {type: integer}
        version: {type: integer}
        mtime: {type: integer}
        ephemeral_owner: {type: [string, 'null']}
        ctime: {type: integer}
        czxid: {type: string}
        mzxid: {type: string}
        pzxid: {type: string}
        cversion: {type: integer}
        aversion: {type: integer}
    Znode:
      type: object
      required: [stat, data, encoding, secret, acl]
      additionalProperties: false
      properties:
        stat: {$ref: '#/components/schemas/Stat'}
        data: {type: [string, 'null'], description: null if the znode has no data or is secret.}
        encoding: {enum: [utf-8, base64]}
        secret: {type: boolean, description: The znode holds credentials. Its data is not sent and cannot be edited.}
        acl:
          type: [array, 'null']
          items:
            type: object
            required: [scheme, id, permissions]
            additionalProperties: false
            properties:
              scheme: {type: string}
              id: {type: string}
              permissions: {type: string, description: Letters from cdrwa.}
    DevServer:
      type: object
      required: [name, server, id, host, port, state, role]
      additionalProperties: false
      properties:
        name: {type: string, description: 'Such as `1` or `zookeeper:2`.'}
        server: {enum: [broker, zookeeper]}
        id: {type: integer}
        host: {type: string}
        port: {type: integer}
        state:
          description: An isolated server is cut off from the other servers, and an unreachable one from the clients.
          enum: [running, stopped, paused, isolated, unreachable]
        role:
          description: As the server itself sees it.
          enum: [controller, broker, leader, follower, standalone, looking, null]
    DevStatus:
      type: object
      required: [bootstrap_servers, zookeeper, servers, security]
      additionalProperties: false
      properties:
        bootstrap_servers: {type: string}
        zookeeper: {type: string}
        servers: {type: array, items: {$ref: '#/components/schemas/DevServer'}}
        security:
          description: The client settings of `--secure`. Only administrators receive them.
          type: [object, 'null']
          required: [ca_pem, java, librdkafka]
          additionalProperties: false
          properties:
            ca_pem: {type: string}
            java: {type: object, additionalProperties: {type: string}}
            librdkafka: {type: object, additionalProperties: {type: string}}
    DevFault:
      type: object
      required: [id, api, broker, topic, partition, group, client_id, path, error, delay_ms, drop_response, times, hits, active]
      additionalProperties: false
      properties:
        id: {type: integer}
        api: {type: string}
        broker: {type: [integer, 'null']}
        topic: {type: [string, 'null']}
        partition: {type: [integer, 'null']}
        group: {type: [string, 'null']}
        client_id: {type: [string, 'null']}
        path: {type: [string, 'null']}
        error: {type: [string, 'null']}
        delay_ms: {type: [integer, 'null']}
        times: {type: [integer, 'null']}
        drop_response: {type: boolean}
        hits: {type: integer}
        active: {type: boolean, description: False when hits has reached times.}
    DevRequest:
      type: object
      required: [time, broker, client_id, api, version, group, topics, response, error, fault]
      additionalProperties: false
      properties:
        time: {type: string, description: 'When the request arrived, such as 2026-01-31T12:00:00.000Z.'}
        broker: {type: integer}
        client_id: {type: string}
        api: {type: string}
        version: {type: integer}
        group: {type: [string, 'null']}
        topics: {type: array, items: {type: string}}
        response: {enum: [pending, sent, none], description: 'none: the request had acks=0, or its connection closed.'}
        error: {type: [string, 'null'], description: 'The first error in the response, real or injected.'}
        fault: {type: [integer, 'null'], description: The id of the rule that applied.}
    DevGroup:
      type: object
      required: [group, state, members]
      additionalProperties: false
      properties: {group: {type: string}, state: {type: string}, members: {type: integer}}
