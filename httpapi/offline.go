package httpapi

import (
	"cairn/fsm"
	"cairn/httpapi/rest"
)

var offlineRoutes = []route{
	bindWriter(rest.GetPack, noPack),
	bindWriter(rest.GetCheckpoint, noPack),
	bindWriter(rest.DownloadPackFile, noPack),
	bindWriter(rest.ConfirmPack, noPack),
}

func noPack[Params, In any](*call, Params, In) error {
	return fsm.Errorf(fsm.NotFound, "the hunt has no offline play")
}
