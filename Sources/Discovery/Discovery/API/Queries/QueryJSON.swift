import Model

/// Prepared queries as Consul's clients read them.
enum QueryJSON {
    static func write(_ query: PreparedQuery, to json: inout JSONWriter) {
        json.object { json in
            json.member("ID", query.id)
            json.member("Name", query.queryName)
            json.member("Session", query.session)
            json.member("Token", query.tokenID.isEmpty ? "" : TokenRequest.hidden)
            json.name("Template")
            json.object { json in
                json.member("Type", query.template == nil ? "" : QueryRequest.templateType)
                json.member("Regexp", query.template?.pattern ?? "")
                json.member("RemoveEmptyTags", query.template?.removesEmptyTags ?? false)
            }
            json.name("Service")
            write(query.selection, to: &json)
            writeTimeToLive(of: query, to: &json)
            json.member("CreateIndex", query.createdIndex ?? query.version.index)
            json.member("ModifyIndex", query.version.index)
        }
    }

    static func writeTimeToLive(of query: PreparedQuery, to json: inout JSONWriter) {
        json.name("DNS")
        json.object { $0.member("TTL", query.timeToLive) }
    }

    private static func write(_ selection: PreparedQuery.Selection, to json: inout JSONWriter) {
        json.object { json in
            json.member("Service", selection.service)
            json.name("Failover")
            // There is one datacenter.
            json.raw("{\"NearestN\":0,\"Datacenters\":null,\"Targets\":null}")
            json.member("OnlyPassing", selection.isPassingOnly)
            json.name("IgnoreCheckIDs")
            json.list(selection.ignoredChecks)
            json.member("Near", selection.near)
            json.name("Tags")
            json.list(selection.tags)
            json.name("NodeMeta")
            json.map(selection.nodeMeta)
            json.name("ServiceMeta")
            json.map(selection.serviceMeta)
            json.member("Connect", false)
        }
    }
}
