import Compose
import ControlAPI
import Model
import Planning
import Platform
import Store

extension AccessView {
    /// The staging mark to store with settings that the caller has sent; nil for other stacks.
    ///
    /// - Throws: `Refusal` for a change that could expose production's data, or turn an existing stack into a staging stack.
    func staging(of sent: StackSettings, after stored: StackSettings?) throws(Refusal) -> StackSettings.Staging? {
        let former = stored?.staging
        // A request without the mark does not remove it.
        guard var staging = sent.staging ?? former else { return nil }
        staging.hasData = former?.hasData == true || staging.isRefreshing
        if staging != former { try checkOwner(of: staging.production) }
        if let former {
            guard former.production == staging.production else {
                throw Refusal(.invalid, "\(sent.id) is the staging stack of \(former.production)")
            }
        } else {
            try checkName(sent.id, forStagingOf: staging.production, stored)
        }
        // The proxies would serve the new data through the routes of these services.
        if staging.isRefreshing, staging.refreshID != former?.refreshID, !snapshot.services(of: sent.id).isEmpty {
            throw Refusal(.invalid, "\(sent.id) was deployed while its refresh began. Refresh it again")
        }
        if let connection = snapshot.connection(
            of: staging.production, withAddressIn: sent.variables.values.map(\.value))
        {
            throw Refusal(
                .invalid,
                "the staging stack \(sent.id) cannot have the \(connection.variable ?? "") of \(staging.production). "
                    + "'clusterctl app connect \(connection.provider) \(sent.id)' gives it a database of its own")
        }
        return staging
    }

    /// A refresh deletes the data of a staging stack, so no stack with services or data may become one.
    private func checkName(_ name: String, forStagingOf production: String, _ stored: StackSettings?) throws(Refusal) {
        guard name != production, stored?.parent == nil, snapshot.services(of: name).isEmpty,
            snapshot.releases(of: name).isEmpty, snapshot.children(of: name).isEmpty,
            !snapshot.hasData(of: name, orIn: [])
        else {
            throw Refusal(
                .invalid, "the stack \(name) or its data exist, so it cannot become a staging stack. Use another name")
        }
        guard !snapshot.services(of: production).isEmpty else {
            throw Refusal(.notFound, "there is no stack \(production)")
        }
        if let parent = snapshot.get(StackSettings.self, production)?.isolatedFrom {
            throw Refusal(.invalid, "\(production) is a copy of \(parent), and cannot have a staging stack")
        }
    }
}
