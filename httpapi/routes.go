package httpapi

import (
	"cairn/cluster/hunt/access"
	"cairn/httpapi/internal/openapi"
	"cairn/httpapi/rest"
)

// accessRules maps the access of an endpoint to the rule of the game service.
var accessRules = [...]access.Level{
	rest.AccessOpen:     access.Open,
	rest.AccessToken:    access.Token,
	rest.AccessList:     access.List,
	rest.AccessRead:     access.Read,
	rest.AccessPreview:  access.Preview,
	rest.AccessRegister: access.Register,
	rest.AccessTeam:     access.Team,
	rest.AccessPlay:     access.Play,
	rest.AccessOrganize: access.Organize,
	rest.AccessCreate:   access.Create,
	rest.AccessAdmin:    access.Admin,
	rest.AccessMember:   access.Member,
	rest.AccessJudge:    access.Judge,
}

// route is an operation with its handler.
type route struct {
	*rest.Operation
	page   bool // a page or one of its files, which the OpenAPI document omits; see pageRateFactor
	handle func(*call) error
}

// openAPI generates the OpenAPI document of a route table.
func openAPI(table []route, version, prefix string) []byte {
	doc := openapi.API{Version: version, Prefix: prefix, Cookie: staffCookie}
	for _, rt := range table {
		if !rt.page {
			doc.Operations = append(doc.Operations, rt.Operation)
		}
	}
	return openapi.Generate(doc)
}

// routes returns the route table.
func routes(a *api) []route {
	table := append(huntRoutes(a), teamRoutes(a)...)
	table = append(table, hintRoutes()...)
	table = append(table, eventRoutes(a)...)
	table = append(table, skipRoutes()...)
	table = append(table, freezeRoutes(a)...)
	table = append(table, budgetRoutes()...)
	table = append(table, logTimeRoutes()...)
	table = append(table, judgeRoutes(delegatedAPI{a, access.RoleJudge})...)
	table = append(table, displayRoutes(delegatedAPI{a, access.RoleDisplay})...)
	table = append(table, requestRoutes()...)
	table = append(table, inboxRoutes()...)
	table = append(table, progressRoutes()...)
	table = append(table, rejudgeRoutes()...)
	table = append(table, importRoutes()...)
	table = append(table, sessionRoutes(a)...)
	table = append(table, clockRoutes()...)
	table = append(table, mediaRoutes()...)
	table = append(table, webhookRoutes()...)
	table = append(table, sheetRoutes(a)...)
	table = append(table, draftRoutes(a.Templates)...)
	table = append(table, discardRoutes()...)
	table = append(table, archiveRoutes()...)
	table = append(table, auditRoutes()...)
	table = append(table, clusterRoutes(clusterAPI{a.Cluster})...)
	table = append(table, backupRoutes(a.Cluster)...)
	table = append(table, tokenRoutes(clusterAPI{a.Cluster})...)
	table = append(table, keyRoutes(a.Cluster)...)
	table = append(table, publicRoutes(a)...)
	table = append(table, pageRoutes(a)...)
	if !a.HideMetrics {
		table = append(table, route{Operation: rest.GetMetrics.Operation, handle: a.getMetrics})
	}
	return table
}

func huntRoutes(a *api) []route {
	return []route{
		{Operation: rest.CreateHunt.Operation, handle: a.postHunt},
		{Operation: rest.ListHunts.Operation, handle: a.getHunts},
		{Operation: rest.GetHunt.Operation, handle: a.getHunt},
		{Operation: rest.ReplaceHunt.Operation, handle: a.putHunt},
		{Operation: rest.SetHuntState.Operation, handle: a.postHuntState},
		{Operation: rest.DeleteHunt.Operation, handle: a.deleteHunt},
		{Operation: rest.GetLeaderboard.Operation, handle: withView(a.getLeaderboard)},
		{Operation: rest.GetStats.Operation, handle: a.getStats},
		{Operation: rest.ImportSubmissions.Operation, handle: a.batchSubmissions},
	}
}

func teamRoutes(a *api) []route {
	return []route{
		{Operation: rest.CreateTeam.Operation, handle: a.postTeam},
		{Operation: rest.ImportTeams.Operation, handle: a.batchTeams},
		{Operation: rest.ListTeams.Operation, handle: a.getTeams},
		{Operation: rest.GetTeam.Operation, handle: withView(a.getTeam)},
		{Operation: rest.UpdateTeam.Operation, handle: a.patchTeam},
		{Operation: rest.RotateTeamToken.Operation, handle: a.postTeamToken},
		{Operation: rest.ListClues.Operation, handle: withView(a.getClues)},
		{Operation: rest.SubmitGuess.Operation, handle: a.postSubmission},
		{Operation: rest.ListTeamSubmissions.Operation, handle: a.getSubmissions},
	}
}

func clusterRoutes(a clusterAPI) []route {
	return []route{
		{Operation: rest.GetRouting.Operation, handle: a.getRouting},
		{Operation: rest.GetCluster.Operation, handle: a.getCluster},
		{Operation: rest.ListNodes.Operation, handle: a.getNodes},
		{Operation: rest.DrainNode.Operation, handle: a.postDrain},
		{Operation: rest.UndrainNode.Operation, handle: a.postUndrain},
		{Operation: rest.DecommissionNode.Operation, handle: a.postLeave},
		{Operation: rest.RemoveNode.Operation, handle: a.deleteNode},
		{Operation: rest.TransferLeadership.Operation, handle: a.postTransfer},
		{Operation: rest.SplitPartition.Operation, handle: a.postSplit},
		{Operation: rest.RecoverPartitions.Operation, handle: a.postRecover},
		{Operation: rest.CheckConsistency.Operation, handle: a.postConsistencyCheck},
		{Operation: rest.ListPartitions.Operation, handle: a.getPartitions},
		{Operation: rest.ListSnapshots.Operation, handle: a.getSnapshots},
	}
}

func tokenRoutes(a clusterAPI) []route {
	return []route{
		{Operation: rest.GetWhoAmI.Operation, handle: a.getWhoAmI},
		{Operation: rest.CreateToken.Operation, handle: a.postToken},
		{Operation: rest.ListTokens.Operation, handle: a.getTokens},
		{Operation: rest.RevokeToken.Operation, handle: a.deleteToken},
	}
}

func publicRoutes(a *api) []route {
	return []route{
		{Operation: rest.CheckLiveness.Operation, handle: a.getLive},
		{Operation: rest.CheckReadiness.Operation, handle: a.getReady},
		{Operation: rest.GetOpenAPI.Operation, handle: a.getOpenAPI},
		{Operation: rest.GetHuntSchema.Operation, handle: getHuntSchema},
	}
}
